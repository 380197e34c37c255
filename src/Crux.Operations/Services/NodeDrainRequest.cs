namespace Crux.Operations.Services;

/// <summary>Which node to drain.</summary>
public sealed record NodeDrainRequest(string Node, bool MovesVolumes, WaitChoice Wait);
