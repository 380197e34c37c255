namespace Crux.Machines.Flock.Events;

/// <summary>The node found that the others have evicted it, and that it has to prove to be well before it is a member again.</summary>
/// <param name="Proof">For how long.</param>
/// <param name="IsMute">It was told just before that most of its answers are lost.</param>
public sealed record SelfEvicted(TimeSpan Proof, bool IsMute = false) : FlockEvent
{
    /// <inheritdoc/>
    public override string Text => $"The flock evicted this node: {Why}. It is let in again once it has heard and been heard for {Proof.TotalSeconds:F0} s.";

    private string Why => IsMute ? "most of what it sends is lost" : "it did not answer";
}
