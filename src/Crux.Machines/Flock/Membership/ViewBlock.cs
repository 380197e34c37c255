using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Crux.Machines.Flock.Membership;

/// <summary>
/// What the view holds of 256 neighbouring addresses, close together: ten thousand views of ten thousand members have to fit one
/// process, and two views are compared block by block.
/// </summary>
/// <param name="id">Which block.</param>
/// <param name="known">The salts of <see cref="KnownBoots"/> there, if the machine's owner has some.</param>
internal sealed class ViewBlock(BlockId id, ulong[]? known = null)
{
    // In the order in which they lie in memory: what is looked at for every datagram is close together.
    private readonly BlockId _id = id;
    private SlotSet _held;
    private SlotSet _live;
    private SlotSet _reachable;

    // Of the boot that is known there: of these no salt is kept here, and of all others it is in _lives.
    private SlotSet _known;
    private SlotMap<Slot> _met;
    private SlotSet _evicted;
    private SlotMap<NodeBlob> _blobs;
    private SlotLives? _lives;

    // How many lives the known ones have behind them; null until one has any.
    private byte[]? _pastLives;

    public BlockId Id => _id;

    /// <summary>Mixes the block into its records' hashes, and deals blocks out to parts of a view.</summary>
    public ulong Key { get; } = id.Key;

    /// <summary>Sum of the hashes of its live records.</summary>
    public ulong Hash { get; private set; }

    /// <summary>Slots of which anything is known, tombstones too.</summary>
    public ref readonly SlotSet Held => ref _held;

    public ref readonly SlotSet Live => ref _live;

    public ref readonly SlotSet Reachable => ref _reachable;

    /// <summary>The acquaintances among its slots; <see cref="ViewTable"/> keeps them.</summary>
    public ref SlotMap<Slot> Met => ref _met;

    public int HeldCount { get; private set; }

    public int LiveCount { get; private set; }

    public int ReachableCount { get; private set; }

    /// <summary>When slots of it became unreachable; null where none ever did.</summary>
    public Partings? Partings { get; private set; }

    /// <summary>What is under way to others of its slots; <see cref="Gossip.Rumors"/> keeps it.</summary>
    public Gossip.BlockNews? News { get; set; }

    public MemberRecord this[int slot] => new(Id.Slot((byte)slot), IncarnationAt(slot), StatusAt(slot), SaltAt(slot));

    public ulong SaltAt(int slot) => _known.Has(slot) ? known![slot] : _lives!.SaltAt(slot);

    public uint IncarnationAt(int slot) => _known.Has(slot) ? MemberRecord.FirstLife + (_pastLives?[slot] ?? 0u) : _lives!.IncarnationAt(slot);

    public RecordStatus StatusAt(int slot) => _reachable.Has(slot) ? RecordStatus.Alive
        : _live.Has(slot) ? RecordStatus.Unreachable
        : _evicted.Has(slot) ? RecordStatus.Evicted : RecordStatus.Left;

    /// <summary>What a slot that is held holds.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Life LifeAt(int slot) => new(SaltAt(slot), IncarnationAt(slot), StatusAt(slot));

    /// <summary>The salts of these, in the order of the slots, as a part of <paramref name="room"/>.</summary>
    public Span<ulong> SaltsOf(in SlotSet slots, Span<ulong> room)
    {
        var (shared, count) = (slots.Without(_known).IsEmpty ? known : null, 0);
        foreach (var slot in slots.Ascending)
            room[count++] = shared is null ? SaltAt(slot) : shared[slot];
        return room[..count];
    }

    /// <summary>The same, big-endian: what most of a cold start's bytes are.</summary>
    public void WriteSalts(in SlotSet slots, Span<byte> target)
    {
        var salts = SaltsOf(slots, MemoryMarshal.Cast<byte, ulong>(target));
        if (BitConverter.IsLittleEndian)
            BinaryPrimitives.ReverseEndianness(salts, salts);
    }

    /// <summary>Whether all of these are reachable and in their first life, as far as a look tells: false too where others of the block are not.</summary>
    public bool AreFresh(in SlotSet slots) => _pastLives is null && _lives?.AreFirst != false && slots.Without(_reachable).IsEmpty;

    public bool TryGet(int slot, out MemberRecord record)
    {
        if (!_held.Has(slot))
        {
            record = default;
            return false;
        }
        record = this[slot];
        return true;
    }

    /// <summary>The blob of the boot that a slot holds.</summary>
    public NodeBlob? BlobAt(int slot) => LastBlobAt(slot) is { } blob && blob.Salt == SaltAt(slot) ? blob : null;

    /// <summary>The same, or while that has not come, the blob of the boot before it: most likely the same node, started again.</summary>
    public NodeBlob? LastBlobAt(int slot) => _blobs[slot];

    /// <summary>Live slots whose blob is not here.</summary>
    public SlotSet Unidentified()
    {
        var (lacking, kept) = (_live, _live.And(_blobs.Slots));
        for (var slot = kept.Next(0); slot >= 0; slot = kept.Next(slot + 1))
        {
            if (BlobAt(slot) is not null)
                lacking.Remove(slot);
        }
        return lacking;
    }

    /// <summary>Keeps the blob of a slot that is held.</summary>
    public void SetBlob(int slot, NodeBlob blob) => _blobs.Set(slot, blob);

    public void Set(MemberRecord record, Instant now)
    {
        var slot = BlockId.SlotOf(record.Address);
        var isNew = !_held.Has(slot);
        if (isNew)
            HeldCount++;
        else
            Count(slot, LifeAt(slot), -1);
        Write(slot, record.Salt, record.Incarnation);
        if (record.Status == RecordStatus.Unreachable)
            (Partings ??= new Partings()).Note(slot, now, wasHere: !isNew);
        if (record.Status == RecordStatus.Evicted)
            _evicted.Add(slot);
        else
            _evicted.Remove(slot);
        Count(slot, new Life(record.Salt, record.Incarnation, record.Status), 1);
    }

    /// <summary>Takes in members at slots that were not held.</summary>
    /// <returns>What that adds to the hash.</returns>
    public ulong Enter(in SlotSet slots, in Arrivals arrivals)
    {
        var (hash, incarnation) = (0UL, MemberRecord.FirstLife);
        var shared = _pastLives is null ? known : null;
        _held.Add(slots);
        _live.Add(slots);
        _reachable.Add(slots);
        _known.Add(slots);
        for (var i = 0; i < arrivals.Count; i++)
        {
            var (slot, salt) = (BlockId.SlotOf(arrivals.Addresses[i]), arrivals.Salts[i]);
            if (shared is null || shared[slot] != salt || salt == 0)
                Write(slot, salt, incarnation);
            hash += MemberRecord.HashOf(Key, slot, new Life(salt, incarnation, RecordStatus.Alive));
        }
        Hash += hash;
        HeldCount += arrivals.Count;
        LiveCount += arrivals.Count;
        ReachableCount += arrivals.Count;
        return hash;
    }

    /// <summary>Forgets a slot that is held.</summary>
    public void Remove(int slot)
    {
        Count(slot, LifeAt(slot), -1);
        _held.Remove(slot);
        _evicted.Remove(slot);
        HeldCount--;
        _known.Remove(slot);
        _lives?.Remove(slot);
        _blobs.Remove(slot);
    }

    private void Write(int slot, ulong salt, uint incarnation)
    {
        _held.Add(slot);
        var pastLives = incarnation - MemberRecord.FirstLife;
        if (salt != 0 && pastLives <= byte.MaxValue && known?[slot] == salt)
        {
            if (pastLives > 0 || _pastLives is not null)
                (_pastLives ??= new byte[BlockId.Slots])[slot] = (byte)pastLives;
            _known.Add(slot);
            _lives?.Remove(slot);
            return;
        }
        _known.Remove(slot);
        (_lives ??= new SlotLives()).Set(slot, salt, incarnation);
    }

    private void Count(int slot, in Life life, int by)
    {
        if (life.Status > RecordStatus.Unreachable)
            return;
        var hash = MemberRecord.HashOf(Key, slot, life);
        Hash += by > 0 ? hash : 0 - hash;
        LiveCount += by;
        if (by > 0)
            _live.Add(slot);
        else
            _live.Remove(slot);
        if (life.Status != RecordStatus.Alive)
            return;
        ReachableCount += by;
        if (by > 0)
            _reachable.Add(slot);
        else
            _reachable.Remove(slot);
    }
}
