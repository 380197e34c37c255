using System.CommandLine;
using Crux.Cli.Running;

namespace Crux.Cli.Placement;

/// <summary><c>--list</c>, for a command whose argument may name a service or a list.</summary>
internal sealed class ListOption
{
    public Option<string?> Option { get; } =
        new("--list") { Description = "A whole list, even if a service has the same name", HelpName = "LIST" };

    /// <summary>What was named, or null, and whether it must be a list.</summary>
    public (string? Name, bool IsList) Read(Values values, string? argument) =>
        values.GetNonEmpty(Option) is not { } list ? (argument, false)
        : argument is null ? (list, true)
        : throw Values.Misuse("Name a service or give --list, but not both");
}
