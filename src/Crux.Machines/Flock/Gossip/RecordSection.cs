using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Gossip;

/// <summary>
/// Records of one block as they travel: which slots, in which lives, then their salts in the order of the slots. Where all are in one
/// life, as nearly always, that is said once, and a record takes little more than its salt.
/// </summary>
internal struct RecordSection
{
    /// <summary>A block, what follows, a bitmap, one life.</summary>
    public const int MaxHeadBytes = BlockCursor.MaxBytes + 1 + 1 + SlotSet.SizeBytes;

    private const int HopsShift = 5;
    private const byte Mixed = 0x10;
    private const byte CountMask = 0x0F;

    // Up to here the slots are listed, and counted in the first byte.
    private const int MaxCounted = CountMask - 1;

    // Its first byte, a slot, a first life and a salt.
    private const int OneBytes = 3 + sizeof(ulong);

    private SlotSet _slots;
    private BlockId _block;
    private bool _isMixed;
    private bool _areFresh;

    // Where its lives and its salts begin: so many bytes before the end of the message.
    private int _livesLeft;
    private int _saltsLeft;

    [UnscopedRef]
    public readonly ref readonly BlockId Block => ref _block;

    /// <summary>Of which slots.</summary>
    [UnscopedRef]
    public readonly ref readonly SlotSet Slots => ref _slots;

    /// <summary>How often its records are to be passed on.</summary>
    public int Hops { get; private set; }

    /// <summary>Becomes the one that follows a block's id; <see cref="WireReader.Failed"/> says whether it is whole, and only then its records may be asked for.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Read(BlockId block, ref WireReader reader)
    {
        var head = reader.Byte();
        (_block, Hops, _isMixed) = (block, head >> HopsShift, (head & Mixed) != 0);
        _slots = (head & CountMask) > MaxCounted ? BlockMap.ReadSlots(ref reader) : BlockMap.ReadSlots(ref reader, head & CountMask);
        var count = _slots.Count;
        _livesLeft = reader.Left;
        _areFresh = !_isMixed && RecordCodec.ReadLife(ref reader) is (MemberRecord.FirstLife, RecordStatus.Alive);
        for (var lives = _isMixed ? count : 0; lives > 0; lives--)
            RecordCodec.ReadLife(ref reader);
        _saltsLeft = reader.Left;
        reader.Take(count * sizeof(ulong));
    }

    /// <summary>The same for less, where it is of one member in its first life, as two in three are while a flock forms.</summary>
    /// <returns>False where it is another; then nothing has changed.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryReadOne(BlockId block, ref WireReader reader)
    {
        var rest = reader.Rest;
        if (rest.Length < OneBytes || (rest[0] & (Mixed | CountMask)) != 1 || rest[2] != RecordCodec.FirstLifeByte)
            return false;
        (_block, Hops, _isMixed, _areFresh) = (block, rest[0] >> HopsShift, false, true);
        _slots = SlotSet.Of(rest[1]);
        (_livesLeft, _saltsLeft) = (rest.Length - 2, rest.Length - 3);
        reader.Take(OneBytes);
        return true;
    }

    /// <summary>Writes records of a block, as many as fit; what was written leaves <paramref name="slots"/>.</summary>
    public static void Write(ref WireWriter writer, ref BlockCursor cursor, ViewBlock block, ref SlotSet slots, int hops)
    {
        var areFresh = block.AreFresh(slots);
        var isMixed = !areFresh && !AreAlike(block, slots);
        var count = slots.Count;
        if (count > RoomFor(writer.Room, isMixed) is var isCut && isCut)
            count = RoomFor(writer.Room, isMixed);
        if (count == 0)
            return;
        var now = isCut ? slots.First(count) : slots;
        slots = slots.Without(now);
        cursor.Write(ref writer, block.Id);
        var head = (byte)((hops << HopsShift) | (isMixed ? Mixed : 0));
        writer.Byte((byte)(head | Math.Min(count, MaxCounted + 1)));
        if (count > MaxCounted)
            BlockMap.WriteSlots(ref writer, now);
        else
            BlockMap.WriteList(ref writer, now);
        if (areFresh)
            RecordCodec.WriteLife(ref writer, MemberRecord.FirstLife, RecordStatus.Alive);
        for (var slot = areFresh ? -1 : now.Next(0); slot >= 0; slot = isMixed ? now.Next(slot + 1) : -1)
            RecordCodec.WriteLife(ref writer, block.IncarnationAt(slot), block.StatusAt(slot));
        block.WriteSalts(now, writer.Next(count * sizeof(ulong)));
    }

    /// <summary>Writes a section of one record.</summary>
    public static void WriteOne(ref WireWriter writer, ref BlockCursor cursor, MemberRecord record, int hops)
    {
        cursor.Write(ref writer, BlockId.Of(record.Address));
        writer.Byte((byte)((hops << HopsShift) | 1));
        RecordCodec.WriteInBlock(ref writer, record);
    }

    /// <summary>Tells a section that brings nothing but arrivals and what is held already from any other.</summary>
    /// <param name="message">What it was read from.</param>
    /// <param name="block">What is held; null where nothing is.</param>
    /// <param name="room">Gets the salts of those of whom nothing is held, in the order of their slots.</param>
    /// <returns>How many those are; -1 where it is another section.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly int Sift(ReadOnlySpan<byte> message, ViewBlock? block, Span<ulong> room)
    {
        if (!_areFresh)
            return -1;
        var salts = MemoryMarshal.Cast<byte, ulong>(message[^_saltsLeft..]);
        var held = block is null ? default : _slots.And(block.Held);
        var (read, count) = (0, 0);
        if (held.IsEmpty)
        {
            foreach (var salt in salts[.._slots.Count])
                room[count++] = FromBigEndian(salt);
            return count;
        }
        if (!block!.AreFresh(held))
            return -1;
        foreach (var slot in _slots.Ascending)
        {
            var salt = FromBigEndian(salts[read++]);
            if (!block.Held.Has(slot))
                room[count++] = salt;
            else if (block.SaltAt(slot) != salt)
                return -1;
        }
        return count;
    }

    /// <summary>Its records one by one, from the message that it was read from.</summary>
    public readonly Records RecordsIn(ReadOnlySpan<byte> message) => new(_slots, _isMixed, message[^_livesLeft..], message[^_saltsLeft..]);

    private static ulong FromBigEndian(ulong word) => BitConverter.IsLittleEndian ? BinaryPrimitives.ReverseEndianness(word) : word;

    // So many surely fit: a few in a list, many as a bitmap.
    private static int RoomFor(int room, bool isMixed)
    {
        var each = sizeof(ulong) + (isMixed ? RecordCodec.MaxLifeBytes : 0);
        var few = (room - BlockCursor.MaxBytes - 1 - RecordCodec.MaxLifeBytes) / (1 + each);
        var many = (room - MaxHeadBytes - RecordCodec.MaxLifeBytes) / each;
        return Math.Max(0, Math.Max(Math.Min(few, MaxCounted), many));
    }

    private static bool AreAlike(ViewBlock block, in SlotSet slots)
    {
        var first = slots.Next(0);
        if (first < 0)
            return true;
        var (incarnation, status) = (block.IncarnationAt(first), block.StatusAt(first));
        for (var slot = slots.Next(first + 1); slot >= 0; slot = slots.Next(slot + 1))
        {
            if (block.IncarnationAt(slot) != incarnation || block.StatusAt(slot) != status)
                return false;
        }
        return true;
    }

    /// <summary>Goes through the records of a section.</summary>
    internal ref struct Records(SlotSet slots, bool isMixed, ReadOnlySpan<byte> lives, ReadOnlySpan<byte> salts)
    {
        private WireReader _lives = new(lives);
        private WireReader _salts = new(salts);
        private (uint Incarnation, RecordStatus Status) _life;
        private int _next;

        /// <summary>The next record; false after the last.</summary>
        public bool Next(out int slot, out Life life)
        {
            (slot, life) = (slots.Next(_next), default);
            if (slot < 0)
                return false;
            if (isMixed || _next == 0)
                _life = RecordCodec.ReadLife(ref _lives);
            (_next, life) = (slot + 1, new Life(_salts.UInt64(), _life.Incarnation, _life.Status));
            return true;
        }
    }
}
