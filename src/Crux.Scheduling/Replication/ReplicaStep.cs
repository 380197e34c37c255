using Crux.Contracts.Instances;

namespace Crux.Scheduling.Replication;

/// <summary>The next thing that a node does about a replicated folder.</summary>
public abstract record ReplicaStep
{
    private ReplicaStep() { }

    public sealed record Wait(ReplicaWait For) : ReplicaStep;

    public sealed record Run(ReplicaCommand Command) : ReplicaStep
    {
        /// <summary>For <see cref="ReplicaCommand.Create"/>.</summary>
        public ReplicaId Id { get; init; }

        /// <summary>For <see cref="ReplicaCommand.Create"/> and <see cref="ReplicaCommand.ChangePeer"/>.</summary>
        public ReplicaId Peer { get; init; }
    }

    /// <summary>Stores the record, if the stored one still has its epoch.</summary>
    public sealed record Swap(ReplicaRecord Record) : ReplicaStep;
}
