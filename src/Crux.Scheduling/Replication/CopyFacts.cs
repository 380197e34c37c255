using Crux.Contracts.Instances;
using Crux.Intent;

namespace Crux.Scheduling.Replication;

/// <summary>What a node has read about one replicated folder.</summary>
/// <param name="Set">Null until it has been read, and if group info has none.</param>
/// <param name="Copy">Null if the node has none. It must have been read after <paramref name="Set"/>.</param>
public sealed record CopyFacts(ReplicaSet? Set, long Revision, ReplicaView? Copy)
{
    /// <inheritdoc cref="ReplicaFacts.HasStore"/>
    public bool HasStore { get; init; }

    /// <inheritdoc cref="ReplicaFacts.IsPeerLost"/>
    public bool IsPeerLost { get; init; }

    /// <summary>On the launcher's clock, from before <see cref="Copy"/> was read.</summary>
    public long BootMs { get; init; }

    public long UnixMs { get; init; }
}
