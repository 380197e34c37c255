namespace Crux.Cli.Placement;

/// <summary>One line of an instance's output.</summary>
internal sealed record LogLineJson(string Name, int Index, string Id, string Node, string Text, string? At);
