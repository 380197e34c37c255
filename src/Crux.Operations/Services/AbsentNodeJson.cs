namespace Crux.Cli.Placement;

/// <summary>An expected node that is not connected to proctor.</summary>
internal sealed record AbsentNodeJson(string Name, string Id, bool Awaited);
