namespace Crux.Ingress.Forwarding;

/// <summary>Learns how long an instance keeps idle connections. It does no IO.</summary>
/// <remarks>
/// A server may close an idle connection just as a request arrives, and nobody can tell whether it has acted on that request.
/// So one that can't be repeated takes only a connection that is far younger than those that the server is known to keep.
/// </remarks>
internal sealed class IdleRules
{
    /// <summary>A shorter life proves nothing, because the news of its end may still be on the way.</summary>
    private const int MinProofMs = 200;

    private const int MaxSafeMs = 1_000,
        MemoryMs = 60_000;

    private long _longestKeptMs,
        _shortestClosedMs,
        _closedUntilMs;

    public void NoteKept(long idleMs) => _longestKeptMs = Math.Max(_longestKeptMs, idleMs);

    public void NoteClosed(long idleMs, long nowMs)
    {
        if (nowMs < _closedUntilMs && idleMs > _shortestClosedMs)
            return;
        _shortestClosedMs = idleMs;
        _closedUntilMs = nowMs + MemoryMs;
    }

    public bool IsSafe(long idleMs, long nowMs)
    {
        var keptMs = nowMs < _closedUntilMs ? Math.Min(_longestKeptMs, _shortestClosedMs) : _longestKeptMs;
        return keptMs >= MinProofMs && idleMs < Math.Min(keptMs / 4, MaxSafeMs);
    }
}
