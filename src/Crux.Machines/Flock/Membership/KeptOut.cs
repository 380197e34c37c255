namespace Crux.Machines.Flock.Membership;

/// <summary>A node that was evicted several times of late, and is not back.</summary>
/// <param name="Id">Null if this node has never learned who it is, as in a large flock.</param>
/// <param name="Name">Its address if the name is not known.</param>
/// <param name="Proof">How long it must answer before it is a member again.</param>
public sealed record KeptOut(NetAddress Address, NodeId? Id, string Name, int Evictions, TimeSpan Proof)
{
    /// <summary>For the operator, in sentences.</summary>
    public string Text =>
        $"{Name} was evicted {Evictions} times in a row. Even if it is healthy now, it is kept out until it has answered for {Proof.TotalSeconds:F0} s.";
}
