namespace Crux.Machines.Flock.Detection;

/// <summary>When others said that they doubt this node: a sign of loss on its way out, short of an alarm. For its operator: nothing is decided by it.</summary>
internal sealed class Suspicions
{
    /// <summary>For so long one is counted.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    // Several observers tell of one doubt, each several times.
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(1);

    private readonly Queue<Instant> _told = [];
    private Instant? _lastAt;

    public void Add(Instant now)
    {
        if (now - _lastAt < Together)
            return;
        while (_told.TryPeek(out var first) && now - first >= Memory)
            _told.Dequeue();
        _told.Enqueue(now);
        _lastAt = now;
    }

    public int Count(Instant now) => _told.Count(at => now - at < Memory);
}
