namespace Crux.Machines.Flock.Detection;

/// <summary>
/// Members that said of late that they can't keep up. A trial sends thousands of probes a second, and would make such a one as deaf as it is
/// suspected to be: it is enough that it speaks.
/// </summary>
internal sealed class Laggards(FlockState state)
{
    /// <summary>Members remembered: twice as many as one node watches.</summary>
    public const int MaxRemembered = 2 * Observers.SmallFlock;

    /// <summary>How long such a word stands.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    // Most nodes never hear of any.
    private SortedDictionary<NetAddress, Instant>? _saidAt;

    public void Add(NetAddress member)
    {
        _saidAt ??= [];
        _saidAt[member] = state.Now;
        if (_saidAt.Count > MaxRemembered)
            _saidAt.Remove(_saidAt.MinBy(one => one.Value).Key);
    }

    public bool Has(NetAddress member) => _saidAt is not null && _saidAt.TryGetValue(member, out var at) && state.Now - at < Memory;
}
