using Crux.Scheduling;

namespace Crux.Placement.Operations;

/// <summary>What <see cref="FollowedNodes"/> has decided.</summary>
/// <param name="Open">One instance of each node to read from now on.</param>
/// <param name="Close">The nodes to stop reading.</param>
internal sealed record FollowStep(
    IReadOnlyList<InstanceState> Open,
    IReadOnlyList<NodeId> Close,
    IReadOnlyList<string> Warnings
);
