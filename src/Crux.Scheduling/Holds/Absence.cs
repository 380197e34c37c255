using Crux.Intent;

namespace Crux.Scheduling.Holds;

/// <summary>An expected node that proctor has lost, or has not seen yet.</summary>
/// <param name="Record">As it should be stored. Nobody changes it.</param>
/// <param name="WasStored">Whether group info has had the node, so that a missing key means that it was forgotten.</param>
public sealed record Absence(NodeId Node, ExpectedNode Record, Instant Since, bool WasStored)
{
    /// <summary>When proctor last heard its dean, which may be a grace before it was lost.</summary>
    public Instant SilentSince { get; init; } = Since;

    public bool MayRun(string list) => !Record.ListsKnown || Record.Lists.Contains(list);
}
