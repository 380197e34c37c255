using Crux.Contracts.Info;

namespace Crux.Scheduling.Proctor;

/// <summary>The result of one step. The driver publishes the snapshot before it sends the shares.</summary>
/// <param name="Transaction">What to store next; null if nothing. It replaces that of the step before.</param>
public sealed record ProctorStep(
    ProctorSnapshot Snapshot,
    IReadOnlyList<(NodeId Node, Share Share)> Shares,
    InfoTransaction? Transaction
);
