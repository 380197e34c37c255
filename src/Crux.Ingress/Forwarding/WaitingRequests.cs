namespace Crux.Ingress.Forwarding;

/// <summary>Limits the requests to one service that have no answer yet, so that a stalled service can't use up the node.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class WaitingRequests
{
    /// <summary>A further request is answered with 503 at once.</summary>
    public const int Max = 4_096;

    private int _count;

    public int Count => Volatile.Read(ref _count);

    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _count) <= Max)
            return true;
        Leave();
        return false;
    }

    public void Leave() => Interlocked.Decrement(ref _count);
}
