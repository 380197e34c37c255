namespace Crux.Machines.Flock.Events;

/// <summary>This node was the elected leader, and has asked the voters for another because nobody could be served by it.</summary>
public sealed record SteppedDown(ushort Port) : FlockEvent
{
    /// <inheritdoc/>
    public override string Text => $"This node gave up the lead: no other member reached its TCP port {Port}, and so the flock had no registry.";
}
