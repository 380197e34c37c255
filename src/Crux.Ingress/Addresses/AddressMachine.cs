namespace Crux.Ingress.Addresses;

/// <summary>Decides whether this node holds a shared address. It does no IO.</summary>
/// <remarks>
/// It needs no majority and no leader: each part of a divided network gets a holder, and of holders that meet, one stays.
/// A holder that is fit keeps the address, whoever comes. The driver passes all waiting messages before each tick.
/// </remarks>
/// <param name="isHeld">Whether an earlier gateway has left the address on this machine.</param>
internal sealed class AddressMachine(NodeId self, Instant start, bool isHeld)
{
    /// <summary>The longest time between two ticks of a healthy driver.</summary>
    public static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan SendPeriod = TimeSpan.FromMilliseconds(200),
        ClaimTime = TimeSpan.FromMilliseconds(200),
        ReleaseTime = TimeSpan.FromMilliseconds(500);

    /// <summary>A node that starts or recovers listens for so long. Any other has claimed by then, if this one has failed to hold.</summary>
    private static readonly TimeSpan ListenTime = TimeSpan.FromMilliseconds(1_500);

    /// <summary>A longer gap between ticks says that this machine is stalled, and perhaps the holder's is too.</summary>
    private static readonly TimeSpan Lag = TimeSpan.FromMilliseconds(400);

    /// <summary>A probe that has no result by then is started again.</summary>
    private static readonly TimeSpan ProbeLimit = TimeSpan.FromSeconds(3);

    /// <summary>After a change, announcements are frequent for longer than a hung holder's kernel can answer. Then they are rare.</summary>
    private static readonly TimeSpan BurstTime = TimeSpan.FromSeconds(6),
        BurstPeriod = TimeSpan.FromMilliseconds(500),
        AnnouncePeriod = TimeSpan.FromSeconds(10);

    /// <summary>Without a leader for so long, a node's routes may be outdated. A restart of its daemon is shorter.</summary>
    private static readonly TimeSpan OutdatedTime = TimeSpan.FromSeconds(20);

    /// <summary>Nodes lose and find a leader at slightly different times, and that must not move the address.</summary>
    private static readonly TimeSpan LeaderMargin = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ClientTime = TimeSpan.FromSeconds(1);

    private readonly AddressPeers _peers = new();
    private readonly Instant _start = start;
    private Instant _lastTick = start;
    private Instant _claimAfter = start + ListenTime;

    // Until then, any other holder has probably taken the address while this one was away.
    private Instant _yieldUntil = start + AddressPeers.Silence;
    private Instant _roleSince = start,
        _sendAt,
        _announceAt,
        _burstUntil;
    private Instant? _leaderSince;
    private Probing _probing;
    private bool _owesAnswer;
    private AddressHistory _history;
    private bool _hasSeenHolder = isHeld;

    // It has answered a probe under this list. The flock's record comes later.
    private string? _answerer;

    private enum Probing
    {
        NotAsked,
        Asked,
        Free,
    }

    public AddressRole Role { get; private set; } = isHeld ? AddressRole.Holding : AddressRole.Standby;

    /// <summary>The MAC of a machine that has the address, and is no holder with which this node can talk; null if there is none.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>The MAC of a machine that has had the address before any node; null if there is none.</summary>
    /// <remarks>The address stays its own until the list changes, because it may only be restarting.</remarks>
    public string? Stranger => _hasSeenHolder || _history.WasHeld ? null : _history.Stranger ?? _answerer;

    public IEnumerable<NodeId> ListOtherHolders(Instant now) => _peers.ListHolders(now).Select(holder => holder.Node);

    public void Receive(Instant now, AddressMessage message)
    {
        if (message.Node == self)
            return;
        _peers.Note(now, message);
        _hasSeenHolder |= message.Role is AddressRole.Holding or AddressRole.Released;
        if (message is { Role: AddressRole.Holding, HearsOthers: true })
            Obstacle = null;
        // A holder learns from the answer that it is not deaf, and a candidate that there is a holder.
        _owesAnswer |=
            Role == AddressRole.Holding
                ? message.Role == AddressRole.Claiming
                : message is { Role: AddressRole.Holding, HearsOthers: false };
        // Clients may have the other node's MAC.
        if (Role == AddressRole.Holding && message.Role is AddressRole.Holding or AddressRole.Released)
            StartBurst(now);
    }

    public void NoteHistory(AddressHistory history)
    {
        if (history.ListRevision != _history.ListRevision)
        {
            _answerer = null;
            Obstacle = null;
        }
        _history = history;
    }

    /// <param name="otherMac">Null if no machine has answered.</param>
    public void NoteProbe(Instant now, string? otherMac)
    {
        if (Role != AddressRole.Claiming || _probing != Probing.Asked)
            return;
        Obstacle = otherMac;
        _probing = Probing.Free;
        if (otherMac is null)
            return;
        _answerer = otherMac;
        Become(AddressRole.Standby, now);
        _claimAfter = now + ListenTime;
    }

    public AddressStep Tick(Instant now, AddressFitness fitness)
    {
        NoteGap(now);
        _peers.Forget(now);
        _leaderSince = IsWithin(fitness.LeaderSeen, LeaderMargin, now) ? _leaderSince ?? now : null;
        if (!fitness.CanHold)
            _claimAfter = now + ListenTime;

        var next = ChooseRole(now, fitness);
        if (next != Role)
            Become(next, now);

        var probe = Role == AddressRole.Claiming && _probing == Probing.NotAsked && !_peers.KnowsLastHolder(now);
        if (probe)
            _probing = Probing.Asked;
        return new(TakeSend(now) ? Describe(now, fitness) : null, TakeAnnouncement(now), probe);
    }

    private static bool IsWithin(Instant? at, TimeSpan span, Instant now) => at is { } then && now - then < span;

    private void NoteGap(Instant now)
    {
        var gap = now - _lastTick;
        _lastTick = now;
        if (gap >= Lag)
            _claimAfter = Instant.Max(_claimAfter, now + Lag);
        if (gap >= AddressPeers.Silence)
            _yieldUntil = now + AddressPeers.Silence;
    }

    private AddressRole ChooseRole(Instant now, AddressFitness fitness)
    {
        var own = Describe(now, fitness);
        if (Role == AddressRole.Holding)
            return fitness.CanHold && !MustYield(now, own) ? AddressRole.Holding : AddressRole.Released;
        var age = now - _roleSince;
        if (Role == AddressRole.Released && age < ReleaseTime)
            return AddressRole.Released;
        if (!MayClaim(now, own))
            return AddressRole.Standby;
        if (Role != AddressRole.Claiming)
            return AddressRole.Claiming;

        // An address for which a stranger answers is never taken: the list may name that of another machine by mistake.
        var isFree = _probing == Probing.Free || (_probing == Probing.NotAsked && _peers.KnowsLastHolder(now));
        if (isFree && age >= ClaimTime)
            return AddressRole.Holding;
        return age < ProbeLimit ? AddressRole.Claiming : AddressRole.Standby;
    }

    // A holder that hears nobody may not hear clients either, so its rank does not count.
    private bool MustYield(Instant now, AddressMessage own) =>
        now < _yieldUntil
            ? _peers.ListSoundHolders(now).Any()
            : _peers.ListHolders(now).Any(holder => holder.HearsOthers && holder.Outranks(own));

    private bool MayClaim(Instant now, AddressMessage own)
    {
        if (Stranger is not null || now < _claimAfter || _peers.ListClaims(now).Any(claim => claim.Outranks(own)))
            return false;
        var mayRelieve = !own.IsReluctant && _leaderSince is { } since && now - since >= LeaderMargin;
        return _peers.ListSoundHolders(now).All(holder => holder.IsReluctant && mayRelieve);
    }

    private void Become(AddressRole role, Instant now)
    {
        Role = role;
        _roleSince = now;
        _sendAt = now;
        _probing = Probing.NotAsked;
        if (role != AddressRole.Holding)
            return;
        Obstacle = null;
        _hasSeenHolder = true;
        _yieldUntil = now;
        _announceAt = now;
        StartBurst(now);
    }

    private void StartBurst(Instant now)
    {
        if (now >= _burstUntil)
            _announceAt = now;
        _burstUntil = now + BurstTime;
    }

    private bool TakeSend(Instant now)
    {
        var isDue = _owesAnswer || (Role != AddressRole.Standby && now >= _sendAt);
        _owesAnswer = false;
        // A claim is short, so it is repeated at each tick.
        if (isDue)
            _sendAt = now + (Role == AddressRole.Holding ? SendPeriod : TickPeriod);
        return isDue;
    }

    private bool TakeAnnouncement(Instant now)
    {
        if (Role != AddressRole.Holding || now < _announceAt)
            return false;
        // They never end: a holder that hears no other node can't tell when it has come back to the clients' side.
        _announceAt = now + (now < _burstUntil ? BurstPeriod : AnnouncePeriod);
        return true;
    }

    private AddressMessage Describe(Instant now, AddressFitness fitness)
    {
        // A new gateway has not heard from its daemon yet.
        var isOutdated = now - (fitness.LeaderSeen ?? _start) >= OutdatedTime;
        var hasClients = Role == AddressRole.Holding && IsWithin(fitness.LastRequest, ClientTime, now);
        return new(self, Role, fitness.IsDraining || isOutdated, hasClients, _peers.HearsAny(now));
    }
}
