namespace Crux.Scheduling.Healing;

/// <summary>Allows so many restarts in any period. When a database is down, all its clients are unhealthy, and a restart helps none.</summary>
internal sealed class RestartLimit
{
    private readonly Queue<Instant> _ends = new();

    /// <summary>When the next restart is allowed.</summary>
    public Instant NextAt(int count, Instant now)
    {
        while (_ends.TryPeek(out var end) && end <= now)
            _ends.Dequeue();
        return _ends.Count < count ? now : _ends.Peek();
    }

    public void Note(TimeSpan period, Instant now) => _ends.Enqueue(now + period);
}
