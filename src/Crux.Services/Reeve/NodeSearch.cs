using Crux.Machines.Registry;

namespace Crux.Services.Reeve;

/// <summary>
/// Has the keys fetched of nodes whose services this node knows and whom its view does not name yet: a large flock's members know few
/// of each other, and a service is offered, and its key believed, only by the key of its node.
/// </summary>
internal sealed class NodeSearch(IPeers peers)
{
    /// <summary>Hosts asked for at once; the others have their turn with the next look.</summary>
    public const int MaxHosts = 256;

    /// <summary>Time between two looks at least, and until who is still missing is sought again; twice as long each time, up to <see cref="MaxPause"/>.</summary>
    public static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc cref="FirstPause"/>
    public static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    /// <summary>After so many looks a service's address is taken not to be its node's, and everybody's key is fetched.</summary>
    public const int LooksBeforeAll = 5;

    /// <summary>A voter of a large flock knows 100,000 entries, and would spend much of a core on looking twice a second.</summary>
    private static readonly TimeSpan PausePerEntry = TimeSpan.FromMicroseconds(50);

    // Those that were asked for, and were still missing at the last look.
    private readonly HashSet<NetAddress> _sought = [];
    private TimeSpan _pause = FirstPause;
    private int _looks;
    private Instant _restsUntil = new(0), _againAt = new(0);

    /// <summary>When to look.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>Entries came, or the view moved.</summary>
    public void Stir(Instant now, GroupSnapshot view)
    {
        Due = view.IsPartial ? Instant.Min(Due, Instant.Max(now, _restsUntil)) : Instant.Never;
        if (!view.IsPartial)
            _sought.Clear();
    }

    /// <summary>Looks whose nodes are missing, and has them fetched. Who was not sought yet does not wait for those that were, in vain.</summary>
    /// <param name="count">Of the entries.</param>
    public void Look(Instant now, GroupSnapshot view, IEnumerable<ServiceEntry> entries, int count = 0)
    {
        if (now < Due)
            return;
        // Each look goes through all entries, and each change of any of them is a reason for another one.
        _restsUntil = now + (PausePerEntry * count > FirstPause ? PausePerEntry * count : FirstPause);
        var missing = entries.Where(entry => view.Find(entry.Node) is null).Select(entry => entry.Address.WithPort(0)).ToHashSet();
        _sought.IntersectWith(missing);
        if (_sought.Count == 0)
            (_againAt, _pause, _looks) = (now, FirstPause, 0);
        var isAgain = now >= _againAt;
        List<NetAddress> hosts = [.. missing.Except(_sought).Concat(isAgain ? _sought : []).Take(MaxHosts)];
        _sought.UnionWith(hosts);
        if (hosts.Count > 0)
            peers.Seek(hosts, everybody: isAgain && ++_looks > LooksBeforeAll);
        if (isAgain)
            (_againAt, _pause) = (now + _pause, TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, MaxPause.Ticks)));
        Due = missing.Count == 0 ? Instant.Never : missing.Count > _sought.Count ? _restsUntil : Instant.Max(_restsUntil, _againAt);
    }
}
