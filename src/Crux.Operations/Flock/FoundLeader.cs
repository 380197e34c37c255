using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>What a node knows of its flock's leader.</summary>
/// <param name="Address">Empty if it is unknown.</param>
public sealed record FoundLeader(GetStatusReply Status, string Address, bool IsSelf);
