using Crux.Intent;

namespace Crux.Scheduling.Holds;

/// <summary>An expected node that proctor has lost, or has not seen yet.</summary>
/// <param name="Record">As it should be stored. Nobody changes it.</param>
/// <param name="WasStored">Whether group info has had the node, so that a missing key means that it was forgotten.</param>
public sealed record Absence(NodeId Node, ExpectedNode Record, Instant Since, bool WasStored)
{
    public bool MayRun(string list) => !Record.ListsKnown || Record.Lists.Contains(list);
}
