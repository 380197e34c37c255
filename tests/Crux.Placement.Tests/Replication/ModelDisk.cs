using System.Collections.Immutable;
using System.Numerics;
using Crux.Contracts.Instances;
using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Replication;

/// <summary>What a copy keeps across a power cut: its data, and DRBD's metadata.</summary>
internal sealed class ModelDisk(ReplicaId id, ReplicaId peer)
{
    public ReplicaId Id => id;

    public ReplicaId Peer { get; set; } = peer;

    /// <summary>One bit for each write.</summary>
    public BigInteger Writes { get; set; }

    /// <summary>DRBD's generation ids. A copy adds one when it goes on without its peer.</summary>
    public ImmutableList<object> Generations { get; set; } = [];

    /// <summary>Inconsistent, outdated or consistent.</summary>
    public DiskState State { get; set; } = DiskState.Inconsistent;

    public bool IsPeerBehind { get; set; }

    /// <summary>It may have writes that never reached the peer.</summary>
    public bool CrashedAsPrimary { get; set; }

    public bool Descends(ModelDisk other) =>
        Generations.Count > other.Generations.Count
        && Generations.Take(other.Generations.Count).SequenceEqual(other.Generations);
}
