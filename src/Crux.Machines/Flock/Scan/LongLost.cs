namespace Crux.Machines.Flock.Scan;

/// <summary>
/// Where members were that fell silent longer ago than a tombstone lasts. They may only be cut off; and a sweep takes hours to come by in a
/// wide range, and never does where addresses are scattered.
/// </summary>
internal sealed class LongLost(FlockState state)
{
    /// <summary>Addresses remembered, the latest. One that answers leads to all who are with it.</summary>
    public const int MaxRemembered = 64;

    /// <summary>Time between two calls of the whole group.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly List<NetAddress> _addresses = [];
    private Instant _calledAt;
    private double _wait;

    // By the group as it is now: one that has shrunk must not wait as long as thousands did.
    public Instant Due => _addresses.Count == 0 ? Instant.Never : _calledAt + (Period * (_wait * state.View.ReachableCount));

    public void Add(NetAddress address)
    {
        if (_addresses.Count == 0)
            (_calledAt, _wait) = (state.Now, state.Random.NextDouble());
        if (!_addresses.Remove(address) && _addresses.Count == MaxRemembered)
            _addresses.RemoveAt(0);
        _addresses.Add(address);
    }

    public void Tick(Introductions introductions)
    {
        if (state.Now < Due)
            return;
        (_calledAt, _wait) = (state.Now, 1);
        _addresses.RemoveAll(address => state.View.TryGet(address, out _));
        if (_addresses.Count > 0)
            introductions.Hello(_addresses[state.Random.Next(_addresses.Count)], Reach.Unproven);
    }
}
