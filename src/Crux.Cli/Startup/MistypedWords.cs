using System.CommandLine;

namespace Crux.Cli.Startup;

/// <summary>Finds the words of a command line that may be typos.</summary>
internal static class MistypedWords
{
    /// <summary>What could stand after a command: its subcommands and options, and the global ones.</summary>
    public static IEnumerable<string> WordsOf(Command command, RootCommand root) =>
        command
            .Subcommands.Select(it => it.Name)
            .Concat(command.Options.Concat(root.Options).Select(option => option.Name));

    /// <summary>A mistyped option that was read as the name of a service or a job, which can't start with two dashes.</summary>
    public static string? OptionAsName(ParseResult parsed)
    {
        foreach (var argument in parsed.CommandResult.Command.Arguments)
        {
            if (
                argument is { Name: "SERVICE" or "JOB" }
                && parsed.GetResult(argument) is { Tokens: [{ Value: ['-', '-', ..] word }] }
            )
                return word;
        }
        return null;
    }
}
