namespace Crux.Machines.Flock.Events;

/// <summary>The node runs, and can't keep up. Raised once, and again only after it has been back at its full pace.</summary>
public sealed record SelfLagging : FlockEvent
{
    /// <inheritdoc/>
    public override string Text =>
        "This node can't keep up with its flock, and takes longer to find out who is gone. Does it get processor time (load, nice, a cgroup's quota), or is it flooded ('crux status')?";
}
