using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Crux.Machines.Flock.Membership;

/// <summary>
/// What the view holds of 256 neighbouring addresses, close together: ten thousand views of ten thousand members have to fit one
/// process, and two views are compared block by block.
/// </summary>
internal sealed class ViewBlock
{
    // Null while all that are held are known boots, reachable and in their first life.
    private SlotStates? _states;

    private KnownBlock _known;
    private SlotSet _held;
    private BlockId _id;
    private SlotMap<Slot> _met;
    private SlotMap<NodeBlob> _blobs;

    /// <inheritdoc cref="Become"/>
    public ViewBlock(BlockId id, KnownBlock known = default) => Become(id, known);

    /// <summary>A blank, which is yet to <see cref="Become"/> a block.</summary>
    public ViewBlock()
    {
    }

    public ref readonly BlockId Id => ref _id;

    /// <summary>Mixes the block into its records' hashes, and deals blocks out to parts of a view.</summary>
    public ulong Key { get; private set; }

    /// <summary>Sum of the hashes of its live records.</summary>
    public ulong Hash { get; private set; }

    /// <summary>Slots of which anything is known, tombstones too.</summary>
    public ref readonly SlotSet Held => ref _held;

    public ref readonly SlotSet Live => ref _states is null ? ref _held : ref _states.Live;

    public ref readonly SlotSet Reachable => ref _states is null ? ref _held : ref _states.Reachable;

    /// <summary>The acquaintances among its slots; <see cref="ViewTable"/> keeps them.</summary>
    public ref SlotMap<Slot> Met => ref _met;

    public int HeldCount => _held.Count;

    public int LiveCount => Live.Count;

    public int ReachableCount => Reachable.Count;

    /// <summary>When slots of it became unreachable; null where none ever did.</summary>
    public Partings? Partings => _states?.Partings;

    /// <summary>What is under way to others of its slots; <see cref="Gossip.Rumors"/> keeps it.</summary>
    public Gossip.BlockNews? News { get; set; }

    public MemberRecord this[int slot] => new(Id.Slot((byte)slot), IncarnationAt(slot), StatusAt(slot), SaltAt(slot));

    /// <summary>Says which block it is: once, before anything else.</summary>
    /// <param name="id">The block.</param>
    /// <param name="known">The boots that the machine's owner knows there.</param>
    public void Become(BlockId id, KnownBlock known) => (_id, Key, _known) = (id, id.Key, known);

    public ulong SaltAt(int slot) => _states is null || _states.Known.Has(slot) ? _known.SaltAt(slot) : _states.Lives!.SaltAt(slot);

    public uint IncarnationAt(int slot) => _states?.IncarnationAt(slot) ?? MemberRecord.FirstLife;

    public RecordStatus StatusAt(int slot) => _states?.StatusAt(slot) ?? (_held.Has(slot) ? RecordStatus.Alive : RecordStatus.Left);

    /// <summary>What a slot that is held holds.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Life LifeAt(int slot) => new(SaltAt(slot), IncarnationAt(slot), StatusAt(slot));

    /// <summary>The salts of these, in the order of the slots, as a part of <paramref name="room"/>.</summary>
    public Span<ulong> SaltsOf(in SlotSet slots, Span<ulong> room)
    {
        var (known, areKnown, count) = (_known, _states is null || slots.Without(_states.Known).IsEmpty, 0);
        foreach (var slot in slots.Ascending)
            room[count++] = areKnown ? known.SaltAt(slot) : SaltAt(slot);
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
    public bool AreFresh(in SlotSet slots) => _states?.AreFirst != false && slots.Without(Reachable).IsEmpty;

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
        var (lacking, kept) = (Live, Live.And(_blobs.Slots));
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
        var (slot, life) = (BlockId.SlotOf(record.Address), new Life(record.Salt, record.Incarnation, record.Status));
        var wasHeld = _held.Has(slot);
        if (wasHeld)
            Hash -= HashOf(slot, LifeAt(slot));
        Hash += HashOf(slot, life);
        Write(slot, life);
        if (record.Status == RecordStatus.Unreachable)
            (_states!.Partings ??= new Partings()).Note(slot, now, wasHeld);
    }

    /// <summary>Takes in members, reachable and in their first life, at slots that were not held.</summary>
    /// <param name="slots">Where.</param>
    /// <param name="salts">Who, in the order of the slots.</param>
    /// <returns>What that adds to the hash.</returns>
    public ulong Enter(in SlotSet slots, ReadOnlySpan<ulong> salts)
    {
        var hash = (_states is null ? EnterKnown(slots, salts) : null) ?? EnterAny(slots, salts);
        Hash += hash;
        return hash;
    }

    /// <summary>Forgets a slot that is held.</summary>
    public void Remove(int slot)
    {
        Hash -= HashOf(slot, LifeAt(slot));
        _held.Remove(slot);
        _states?.Remove(slot);
        _blobs.Remove(slot);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong? EnterKnown(in SlotSet slots, ReadOnlySpan<ulong> salts)
    {
        var (known, hash, next) = (_known, 0UL, 0);
        foreach (var slot in slots.Ascending)
        {
            if (!known.Holds(slot, salts[next++]))
                return null;
            hash += known.HashAt(slot);
        }
        _held.Add(slots);
        return hash;
    }

    private ulong EnterAny(in SlotSet slots, ReadOnlySpan<ulong> salts)
    {
        var (hash, next) = (0UL, 0);
        foreach (var slot in slots.Ascending)
        {
            var life = Life.First(salts[next++]);
            Write(slot, life);
            hash += HashOf(slot, life);
        }
        return hash;
    }

    private void Write(int slot, in Life life)
    {
        var isKnown = _known.Holds(slot, life.Salt);
        if (_states is not null || !isKnown || life != Life.First(life.Salt))
            (_states ??= new SlotStates(_held)).Set(slot, life, isKnown);
        _held.Add(slot);
    }

    private ulong HashOf(int slot, in Life life) => life.IsLive ? MemberRecord.HashOf(Key, slot, life) : 0;
}
