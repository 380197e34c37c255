namespace Crux.Placement.Tests.Chaos;

/// <summary>Messages in order, each with its own delay.</summary>
internal sealed class DelayLine<T>
{
    private readonly Queue<(Instant Due, T Message)> _messages = new();

    public bool IsEmpty => _messages.Count == 0;

    public void Send(T message, Instant due) => _messages.Enqueue((due, message));

    public IEnumerable<T> Receive(Instant now)
    {
        while (_messages.TryPeek(out var next) && next.Due <= now)
            yield return _messages.Dequeue().Message;
    }
}
