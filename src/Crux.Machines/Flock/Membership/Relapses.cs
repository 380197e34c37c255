namespace Crux.Machines.Flock.Membership;

/// <summary>
/// Who was evicted of late, and how often: a sick node that gets a word through now and then would else come and go for ever. One that
/// comes back has to prove for a while that it hears and is heard, twice as long each time.
/// </summary>
internal sealed class Relapses(FlockState state)
{
    /// <summary>Addresses remembered; beyond it the one that was evicted longest ago is forgotten.</summary>
    public const int MaxRemembered = 1_024;

    /// <summary>How long an eviction is remembered.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    /// <summary>What a node has to prove that was evicted once: it may have stood still, or its cable have been out.</summary>
    public static readonly TimeSpan FirstProof = TimeSpan.FromSeconds(2);

    /// <summary>What it has to prove the second time: longer than a fault that comes and goes each twenty seconds is away.</summary>
    public static readonly TimeSpan SecondProof = TimeSpan.FromSeconds(30);

    /// <summary>The longest proof.</summary>
    public static readonly TimeSpan MaxProof = TimeSpan.FromSeconds(240);

    /// <summary>Within this one that is back has heard of the new lives of all whom it had evicted itself.</summary>
    public static readonly TimeSpan Homecoming = TimeSpan.FromSeconds(5);

    private readonly Dictionary<NetAddress, Relapse> _past = [];
    private readonly Queue<(NetAddress Address, Instant At)> _order = new();

    /// <summary>A member that this node held for well is evicted.</summary>
    public void Note(MemberRecord evicted)
    {
        Forget();
        var before = _past.GetValueOrDefault(evicted.Address);
        _past[evicted.Address] = new Relapse(evicted.Salt, before.CountFor(evicted.Salt) + 1, state.Now);
        _order.Enqueue((evicted.Address, state.Now));
    }

    /// <summary>Somebody lives again where one was evicted.</summary>
    public void NoteReturn(NetAddress address)
    {
        if (_past.TryGetValue(address, out var past))
            _past[address] = past with { BackAt = state.Now };
    }

    /// <summary>Whether a member was out until a moment ago: what it holds of others it has found out elsewhere.</summary>
    public bool IsJustBack(NetAddress address) => _past.TryGetValue(address, out var past) && state.Now - past.BackAt < Homecoming;

    /// <summary>How long a boot at an address has to prove that it is well before it is a member again.</summary>
    public TimeSpan ProofOf(NetAddress address, ulong salt)
    {
        if (!_past.TryGetValue(address, out var past) || state.Now - past.At >= Memory)
            return TimeSpan.Zero;
        var count = past.CountFor(salt);
        if (count <= 1 && past.Salt != salt)
            return TimeSpan.Zero;
        return count == 1 || past.IsNeeded ? FirstProof : TimeSpan.FromTicks(Math.Min(MaxProof.Ticks, SecondProof.Ticks << Math.Min(count - 2, 8)));
    }

    /// <summary>Whether a boot was evicted so shortly ago that it can't have proved anything yet, whoever says that it lives.</summary>
    public bool Bars(MemberRecord held, MemberRecord record) =>
        held.Status == RecordStatus.Evicted && record.Status == RecordStatus.Alive
        && _past.TryGetValue(record.Address, out var past) && state.Now - past.At < ProofOf(record.Address, record.Salt);

    /// <summary>Those that owe more than the first proof.</summary>
    public List<KeptOut> ListKeptOut() =>
    [
        .. from it in _past.OrderBy(it => it.Value.At).ThenBy(it => $"{it.Key}", StringComparer.Ordinal)
           let proof = ProofOf(it.Key, it.Value.Salt)
           where proof > FirstProof && !state.View.IsLive(it.Key)
           let blob = state.View.LastBlobOf(it.Key)
           select new KeptOut(it.Key, blob?.Id, blob?.Name ?? $"{it.Key}", it.Value.Count, proof),
    ];

    /// <summary>Until its next eviction, a node owes only the first proof. A sick node fails that too; only the growth is waived.</summary>
    public void NoteNeeded(NetAddress address)
    {
        if (_past.TryGetValue(address, out var past))
            _past[address] = past with { IsNeeded = true };
    }

    /// <summary>It was not their fault: each counts as evicted once, whatever it was before.</summary>
    public void Forgive()
    {
        foreach (var address in _past.Keys.ToList())
            _past[address] = _past[address] with { Count = 1 };
    }

    private void Forget()
    {
        while (_order.TryPeek(out var first) && (_order.Count >= MaxRemembered || state.Now - first.At >= Memory))
        {
            _order.Dequeue();
            if (_past.TryGetValue(first.Address, out var past) && past.At == first.At)
                _past.Remove(first.Address);
        }
    }

    private readonly record struct Relapse(ulong Salt, int Count, Instant At, Instant? BackAt = null, bool IsNeeded = false)
    {
        // If another boot follows, the last eviction was for a crash, and crashes are no sickness.
        public int CountFor(ulong salt) => salt == Salt ? Count : Math.Max(0, Count - 1);
    }
}
