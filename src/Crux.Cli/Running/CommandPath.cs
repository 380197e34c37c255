using System.CommandLine;

namespace Crux.Cli.Running;

/// <summary>The words of the command that was typed, such as <c>node drain</c>.</summary>
internal static class CommandPath
{
    public static string Of(ParseResult parsed)
    {
        var names = new List<string>();
        for (
            var result = parsed.CommandResult;
            result is { Command: not RootCommand };
            result = result.Parent as System.CommandLine.Parsing.CommandResult
        )
            names.Insert(0, result.Command.Name);
        return string.Join(' ', names);
    }
}
