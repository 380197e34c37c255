namespace Crux.Scheduling.Replication;

/// <summary>One copy of a replicated folder.</summary>
/// <param name="Serial">Tells it from an earlier copy on the same node. Two copies connect only if each names the other.</param>
public readonly record struct ReplicaId(NodeId Node, ulong Serial);
