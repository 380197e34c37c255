namespace Crux.Machines.Flock.Membership;

/// <summary>
/// All slots: live ones and tombstones. A lattice: <see cref="Put"/> only ever moves a slot upwards, so two views that have seen
/// the same records are equal.
/// </summary>
/// <remarks>
/// Records lie in blocks of 256 slots. A <see cref="Slot"/> is made for those only with which this node has to do, and forgotten
/// when idle. Nothing here takes longer the more members there are, but a walk over the blocks.
/// </remarks>
internal sealed partial class ViewTable(int maxMembers, ulong mySalt = 0)
{
    /// <summary>Acquaintances kept without looking whether they are idle.</summary>
    public const int MaxIdle = 512;

    /// <summary>Time without any use after which an acquaintance is idle.</summary>
    public static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(30);

    private readonly BlockIndex _blocks = new();
    private readonly ulong _myPriority = MemberRecord.PriorityOf(mySalt);
    private Instant _trimDue;
    private Influx _influx;

    /// <summary>Sum of the hashes of all live records: equal views have equal hashes, whatever the order.</summary>
    public ulong Hash { get; private set; }

    /// <summary>Grows with every change of a live record.</summary>
    public ulong Version { get; private set; }

    /// <summary>When a live record last changed.</summary>
    public Instant ChangedAt { get; private set; }

    public int LiveCount { get; private set; }

    /// <summary>Live slots that are not beyond a partition.</summary>
    public int ReachableCount { get; private set; }

    /// <summary>Live slots whose blob is here.</summary>
    public int IdentifiedCount { get; private set; }

    /// <summary>Reachable members that go before this node where a leader is wanted.</summary>
    public int AheadOfMe { get; private set; }

    /// <summary>The time of the call under way: what is looked up now is not idle.</summary>
    public Instant Now { get; set; }

    /// <summary>How fast it grows.</summary>
    public Growth Growth { get; } = new();

    /// <summary>Whether it grows so fast that who has to do with whom is not worth much yet.</summary>
    public bool IsGrowingFast => Growth.IsFast(Now, LiveCount);

    /// <summary>Whether it is large and members pour in. All views differ then, and what is worked out of one is out of date at once (ADR 0047).</summary>
    public bool IsForming => LiveCount > Gossip.Rumors.LargeFlock && _influx.Lasts(Now);

    /// <summary>When a boot last spoke to this one, whether or not it was an acquaintance.</summary>
    public Func<ulong, Instant?>? HeardAt { get; init; }

    /// <summary>What the owner of thousands of machines knows of their boots.</summary>
    public KnownBoots? Known { get; set; }

    public int AcquaintanceCount { get; private set; }

    /// <summary>All blocks of which anything is known, in order.</summary>
    public BlockIndex Blocks => _blocks;

    /// <summary>Hears of every member that became reachable (true) or ceased to be (false); for those that keep an order of their own.</summary>
    public Action<MemberRecord, bool>? Watcher { get; set; }

    /// <summary>Hears in its place of those that come together.</summary>
    public Action<Arrivals>? Greeter { get; set; }

    /// <summary>Live records, block by block. A walk over the whole view: not for every datagram.</summary>
    public IEnumerable<MemberRecord> Live
    {
        get
        {
            foreach (var block in Blocks)
            {
                for (var slot = block.Live.Next(0); slot >= 0; slot = block.Live.Next(slot + 1))
                    yield return block[slot];
            }
        }
    }

    /// <summary>Live records of members that are not beyond a partition, block by block. A walk, as <see cref="Live"/>.</summary>
    public IEnumerable<MemberRecord> Reachable
    {
        get
        {
            foreach (var block in Blocks)
            {
                for (var slot = block.Reachable.Next(0); slot >= 0; slot = block.Reachable.Next(slot + 1))
                    yield return block[slot];
            }
        }
    }

    /// <summary>Live records of members beyond a partition.</summary>
    public IEnumerable<MemberRecord> Unreachable
    {
        get
        {
            foreach (var block in Blocks)
            {
                if (block.ReachableCount == block.LiveCount)
                    continue;
                for (var slot = block.Live.Next(0); slot >= 0; slot = block.Live.Next(slot + 1))
                {
                    if (!block.Reachable.Has(slot))
                        yield return block[slot];
                }
            }
        }
    }

    /// <summary>Hears of every change of a record.</summary>
    public IViewWitness? Witness { get; set; }

    public ViewBlock? FindBlock(in BlockId id) => _blocks.Find(id);

    /// <summary>What is held of an address; a look, after which the view is as before.</summary>
    public bool TryGet(NetAddress address, out MemberRecord record)
    {
        record = default;
        return FindBlock(BlockId.Of(address)) is { } block && block.TryGet(BlockId.SlotOf(address), out record);
    }

    /// <summary>The same where somebody lives there.</summary>
    public bool TryGetLive(NetAddress address, out MemberRecord record) => TryGet(address, out record) && record.IsLive;

    public bool IsLive(NetAddress address) => FindBlock(BlockId.Of(address)) is { } block && block.Live.Has(BlockId.SlotOf(address));

    /// <summary>The blob of whoever lives at an address now.</summary>
    public NodeBlob? BlobOf(NetAddress address) =>
        FindBlock(BlockId.Of(address)) is { } block && block.Live.Has(BlockId.SlotOf(address)) ? block.BlobAt(BlockId.SlotOf(address)) : null;

    /// <summary>The same, or that of whoever lived there before.</summary>
    public NodeBlob? LastBlobOf(NetAddress address) => FindBlock(BlockId.Of(address))?.LastBlobAt(BlockId.SlotOf(address));

    /// <summary>The acquaintance at an address of which anything is known; made where there was none. Null where nothing is known.</summary>
    public Slot? Find(NetAddress address)
    {
        if (FindBlock(BlockId.Of(address)) is not { } block)
            return null;
        var place = BlockId.SlotOf(address);
        if (block.Met[place] is { } met)
        {
            met.UsedAt = Now;
            return met;
        }
        if (!block.TryGet(place, out var record))
            return null;
        var slot = new Slot(record, Now) { HeardAt = HeardAt?.Invoke(record.Salt) };
        slot.Know(block.BlobAt(place));
        block.Met.Set(place, slot);
        AcquaintanceCount++;
        return slot;
    }

    /// <summary>The acquaintance at an address, if there is one already.</summary>
    public Slot? FindMet(NetAddress address) => FindBlock(BlockId.Of(address))?.Met[BlockId.SlotOf(address)];

    /// <summary>The acquaintance at an address where a member lives.</summary>
    public Slot? FindLive(NetAddress address) => IsLive(address) ? Find(address) : null;

    /// <summary>How many reachable members stand before an address, block by block.</summary>
    public int RankOf(NetAddress address) => _blocks.RankOf(address);

    /// <summary>A reachable member by chance; this node itself may be the one.</summary>
    public MemberRecord AnyReachable(SeededRandom random) => _blocks.At(random.Next(ReachableCount));

    /// <summary>The next live slot after an address whose blob is not here, and from the start after the last; null where there is none.</summary>
    public NetAddress? NextUnidentified(NetAddress after)
    {
        var start = PlaceOf(BlockId.Of(after));
        for (var i = 0; i <= Blocks.Count && Blocks.Count > 0; i++)
        {
            var block = Blocks[(start + i) % Blocks.Count];
            var first = i == 0 && block.Id == BlockId.Of(after) ? BlockId.SlotOf(after) + 1 : 0;
            for (var slot = block.Live.Next(first); slot >= 0; slot = block.Live.Next(slot + 1))
            {
                if (block.BlobAt(slot) is null)
                    return block.Id.Slot((byte)slot);
            }
        }
        return null;
    }

    /// <summary>Takes a record if it is greater than what the slot holds; false where it is not, or where the view is full.</summary>
    public bool Put(MemberRecord record, Instant now)
    {
        var (id, slot) = (BlockId.Of(record.Address), BlockId.SlotOf(record.Address));
        var block = FindBlock(id);
        MemberRecord before = default;
        var isKnown = block is not null && block.TryGet(slot, out before);
        if (isKnown && record.CompareTo(before) <= 0)
            return false;
        if (record.IsLive && !(isKnown && before.IsLive) && LiveCount >= maxMembers)
            return false;
        block ??= AddBlock(id);
        Count(block, -1);
        IdentifiedCount -= block.Live.Has(slot) && block.BlobAt(slot) is not null ? 1 : 0;
        block.Set(record, now);
        IdentifiedCount += block.Live.Has(slot) && block.BlobAt(slot) is not null ? 1 : 0;
        Count(block, 1);
        _blocks.Recount(block);
        if (block.Met[slot] is { } met)
        {
            met.Take(record, now);
            // Of two boots of one machine the first may prevail after all, and its blob has been here all the time.
            if (met.Blob is null)
                met.Know(block.BlobAt(slot));
        }
        Growth.Note(now, LiveCount);
        Note(isKnown ? before : null, record, now);
        return true;
    }

    /// <summary>Members beyond a partition that were never here: others told of them as that. A walk over the blocks.</summary>
    public int NeverHereCount => Blocks.Sum(static block => block.Partings is { } partings ? partings.NeverHere.And(block.Live).Without(block.Reachable).Count : 0);

    /// <summary>How many more members find room.</summary>
    public int Room => maxMembers - LiveCount;

    /// <summary>The block, made where nothing is held of it yet; for <see cref="Enter"/>, which must follow.</summary>
    public ViewBlock BlockFor(BlockId id) => FindBlock(id) ?? AddBlock(id);

    /// <summary>
    /// Takes in members of whose slots nothing is held; there must be room. With <see cref="Announce"/>, which must follow before the view
    /// is changed otherwise, it is as <see cref="Put"/> for each, for less.
    /// </summary>
    public void Enter(ViewBlock block, in SlotSet slots, ReadOnlySpan<ulong> salts)
    {
        Hash += block.Enter(slots, salts);
        _blocks.CountArrivals(block.Id, salts.Length);
        LiveCount += salts.Length;
        ReachableCount += salts.Length;
    }

    /// <summary>Tells of all that have entered since the last time, one at least.</summary>
    public void Announce(Arrivals arrivals)
    {
        Growth.Note(Now, LiveCount - arrivals.Count + 1);
        _influx.Note(Now, arrivals.Count);
        var ahead = 0;
        foreach (var salt in arrivals.Salts)
            ahead += MemberRecord.PriorityOf(salt) < _myPriority ? 1 : 0;
        AheadOfMe += ahead;
        (Version, ChangedAt) = (Version + (ulong)arrivals.Count, Now);
        Witness?.Came(arrivals);
        Greeter?.Invoke(arrivals);
    }

    /// <summary>Those that came just now have long been members.</summary>
    public void ForgetInflux() => _influx = default;

    /// <summary>Keeps the verified blob of whoever lives at its address now.</summary>
    public void Identify(NodeBlob blob)
    {
        var slot = BlockId.SlotOf(blob.Address);
        if (FindBlock(BlockId.Of(blob.Address)) is not { } block || !block.Live.Has(slot))
            return;
        IdentifiedCount += block.BlobAt(slot) is null ? 1 : 0;
        block.SetBlob(slot, blob);
        FindMet(blob.Address)?.Know(blob);
    }

    /// <summary>Forgets tombstones that are older than <paramref name="life"/>, and acquaintances that are idle.</summary>
    public void Expire(Instant now, TimeSpan life)
    {
        while (_burials.TryPeek(out var burial))
        {
            var isCurrent = IsCurrent(burial.Address, burial.Incarnation);
            if (isCurrent && now - burial.At < life)
                break;
            ForgetOldest();
        }
        if (AcquaintanceCount > MaxIdle && now >= _trimDue)
            Trim(now);
    }

    private void Trim(Instant now)
    {
        _trimDue = now + (IdleAfter / 4);
        var since = now - IdleAfter;
        foreach (var block in Blocks)
        {
            var met = block.Met.Slots;
            for (var slot = met.Next(0); slot >= 0; slot = met.Next(slot + 1))
            {
                if (block.Met[slot]!.IsIdle(since))
                    Part(block, slot);
            }
        }
    }

    private void Part(ViewBlock block, int slot) => AcquaintanceCount -= block.Met.Remove(slot) ? 1 : 0;

    private void Count(ViewBlock block, int by)
    {
        LiveCount += by * block.LiveCount;
        ReachableCount += by * block.ReachableCount;
        TombstoneCount += by * (block.HeldCount - block.LiveCount);
        Hash += by > 0 ? block.Hash : 0 - block.Hash;
    }

    private void Note(MemberRecord? before, MemberRecord record, Instant now)
    {
        Witness?.Changed(new LifeChange(
            record.Address, record.Incarnation, record.Salt, record.IsLive, record.Status == RecordStatus.Evicted,
            before is { IsLive: true } was ? was.Incarnation : null, before?.Salt ?? 0));
        if (before is { IsLive: true } || record.IsLive)
            (Version, ChangedAt) = (Version + 1, now);
        if (before is { Status: RecordStatus.Alive } gone)
        {
            AheadOfMe -= gone.Priority < _myPriority ? 1 : 0;
            Watcher?.Invoke(gone, false);
        }
        if (record.Status == RecordStatus.Alive)
        {
            AheadOfMe += record.Priority < _myPriority ? 1 : 0;
            Watcher?.Invoke(record, true);
        }
        if (record.IsLive)
            _epitaphs?.Erase(record);
        else
            Bury(record, now);
    }

    private ViewBlock AddBlock(BlockId id)
    {
        var block = _blocks.TakeBlank();
        block.Become(id, Known?.Of(id) ?? default);
        _blocks.Add(block);
        return block;
    }

    /// <summary>Where in <see cref="Blocks"/> a block stands, or would.</summary>
    public int PlaceOf(BlockId id) => _blocks.PlaceOf(id);
}
