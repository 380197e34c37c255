using Crux.Contracts.Instances;
using Crux.Intent;

namespace Crux.Scheduling.Replication;

/// <summary>The next thing that a node does about a replicated folder: a call, a swap or nothing.</summary>
public sealed record CopyStep
{
    public ReplicaCall? Call { get; init; }

    /// <summary>To be stored if the set still has the revision that was read.</summary>
    public ReplicaSet? Swap { get; init; }

    /// <summary>Whether the passing of time alone gives it nothing to do.</summary>
    public bool IsSettled { get; init; }
}
