using System.CommandLine;

namespace Crux.Cli.Files;

/// <summary>The option <c>--on</c>, whose value <see cref="Operations.Files.NodeChoice"/> reads.</summary>
internal static class NodeSetOption
{
    public static Option<string?> Create(string description) =>
        new Option<string?>("--on")
        {
            Description = $"{description}: names with commas, or a khan set such as all or 'label(gpu)'",
            HelpName = "SET",
        };
}
