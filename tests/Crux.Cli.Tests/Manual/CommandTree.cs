using System.CommandLine;
using System.CommandLine.Help;
using Crux.Cli.Running;
using Crux.Cli.Startup;
using Crux.Cli.Text;

namespace Crux.Cli.Tests.Manual;

/// <summary>The commands of <c>crux</c>, as a user with an operator key has them.</summary>
internal static class CommandTree
{
    public static RootCommand Build()
    {
        var terminal = new Terminal
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            Variable = name => name == GlobalOptions.OperatorKeyVariable ? "prod.operator" : null,
        };
        return CruxCommand.Build(terminal, new GlobalOptions(terminal));
    }

    /// <summary>The commands at and below <paramref name="command"/> that do something themselves.</summary>
    public static IEnumerable<Command> VerbsOf(Command command)
    {
        var below = command.Subcommands.Where(it => !it.Hidden).SelectMany(VerbsOf);
        return command is not RootCommand && command.Action is not null ? below.Prepend(command) : below;
    }

    /// <summary>Such as <c>node drain</c>.</summary>
    public static string PathOf(Command command) =>
        command.Parents.FirstOrDefault() is Command parent and not RootCommand
            ? $"{PathOf(parent)} {command.Name}"
            : command.Name;

    public static IEnumerable<Option> OptionsOf(Command command) =>
        command.Options.Where(option => option is { Hidden: false } and not (HelpOption or VersionOption));
}
