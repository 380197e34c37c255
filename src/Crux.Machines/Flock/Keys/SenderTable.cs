namespace Crux.Machines.Flock.Keys;

/// <summary>
/// Keys and replay windows by boot salt, for senders whose tag has verified. Bounded: the one unused for longest goes, members
/// excepted, because forgetting a member's window would let its frames be replayed.
/// </summary>
/// <param name="capacity">Senders at most, members apart.</param>
/// <param name="isMember">Whether a boot at an address is in the view.</param>
/// <param name="secret">A number that no sender knows.</param>
internal sealed class SenderTable(int capacity, Func<NetAddress, ulong, bool> isMember, ulong secret) : IDisposable
{
    private readonly SaltIndex _bySalt = new(secret);
    private readonly Dictionary<ulong, Floor> _floors = [];

    // By when each was heard at the latest when it was put here: a frame that is heard costs nothing, and who comes up too early goes back in.
    // Made when the first one is to go: while a flock forms they only come.
    private PriorityQueue<Sender, (Instant At, ulong Turn)>? _order;
    private Instant _noneBefore = Instant.Never;
    private ulong _turns;

    public int Count => _bySalt.Count;

    /// <summary>Those that are forgotten but for one number.</summary>
    public int FormerCount => _floors.Count;

    public void Add(Instant now, Sender sender)
    {
        for (var tries = _bySalt.Count; _bySalt.Count >= capacity && tries > 0; tries--)
        {
            var oldest = Oldest(Instant.Never)!;
            if (isMember(oldest.Address, oldest.Salt))
                _order!.Enqueue(oldest, (now, _turns++));
            else
                Forget(oldest);
        }
        sender.HeardAt = now;
        _bySalt.Add(sender);
        _order?.Enqueue(sender, (now, _turns++));
        _noneBefore = Instant.Min(_noneBefore, now);
    }

    /// <summary>Forgets whom nothing was heard of since then.</summary>
    public void Retire(Instant heardBefore)
    {
        if (heardBefore <= _noneBefore)
            return;
        while (Oldest(heardBefore) is { } oldest)
            Forget(oldest);
        _noneBefore = _order!.TryPeek(out _, out var first) ? first.At : Instant.Never;
    }

    /// <summary>Up to which counter frames with the join key are replays, of a sender whose window was forgotten.</summary>
    public ulong JoinFloorOf(ulong salt, NetAddress from) => _floors.TryGetValue(salt, out var floor) && floor.Address == from ? floor.JoinCounter : 0;

    /// <summary>Looks without noting that the sender is in use.</summary>
    public Sender? Peek(ulong salt) => _bySalt.Find(salt);

    public void Dispose()
    {
        foreach (var sender in _bySalt.All)
            sender.Dispose();
        _bySalt.Clear();
        _floors.Clear();
        _order = null;
    }

    // Takes out the one heard last before all others; null where that was not before this.
    private Sender? Oldest(Instant heardBefore)
    {
        _order ??= new(_bySalt.All.OrderBy(static sender => sender.Salt).Select(sender => (sender, (sender.HeardAt, _turns++))));
        while (_order.TryPeek(out var sender, out var place) && place.At < heardBefore)
        {
            if (sender.HeardAt <= place.At)
                return _order.Dequeue();
            _order.DequeueEnqueue(sender, (sender.HeardAt, _turns++));
        }
        return null;
    }

    private void Forget(Sender sender)
    {
        _bySalt.Remove(sender);
        if (sender.JoinCounter > 0)
            Close(sender);
        sender.Dispose();
    }

    // A sender only ever counts up: what it said with the join key is over with its window, and may not be told again.
    private void Close(Sender sender)
    {
        if (_floors.Count >= capacity)
            Prune();
        // Another spoke as a member does, from elsewhere.
        if (_floors.TryGetValue(sender.Salt, out var floor) && floor.Address != sender.Address && isMember(floor.Address, sender.Salt))
            return;
        _floors[sender.Salt] = new Floor(sender.JoinCounter, sender.Address);
    }

    // Those of boots that are gone: whatever they said is bound to a handshake that is over.
    private void Prune()
    {
        foreach (var (salt, floor) in _floors)
        {
            if (!isMember(floor.Address, salt))
                _floors.Remove(salt);
        }
    }

    private readonly record struct Floor(ulong JoinCounter, NetAddress Address);
}
