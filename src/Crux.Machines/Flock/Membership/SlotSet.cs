using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using Crux.Machines.Flock.Codec;

namespace Crux.Machines.Flock.Membership;

/// <summary>Which of a block's 256 slots: a bitmap.</summary>
[InlineArray(Words)]
internal struct SlotSet
{
    public const int SizeBytes = BlockId.Slots / 8;

    public const int Words = 4;

    private ulong _first;

    public readonly bool IsEmpty => Bits == Vector256<ulong>.Zero;

    public readonly int Count =>
        BitOperations.PopCount(this[0]) + BitOperations.PopCount(this[1]) + BitOperations.PopCount(this[2]) + BitOperations.PopCount(this[3]);

    /// <summary>The set of one slot.</summary>
    public static SlotSet Of(int slot) => Of(Vector256.Equals(Vector256<ulong>.Indices, Vector256.Create((ulong)(slot >> 6))) & Vector256.Create(1UL << (slot & 63)));

    // As one vector: who reads as one what was written word by word waits until all has reached the cache.
    public static SlotSet Read(ref WireReader reader) => Of(Vector256.Create(reader.UInt64(), reader.UInt64(), reader.UInt64(), reader.UInt64()));

    public readonly void Write(ref WireWriter writer)
    {
        for (var word = 0; word < Words; word++)
            writer.UInt64(this[word]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool Has(int slot) => (this[slot >> 6] >> (slot & 63) & 1) != 0;

    public void Add(int slot) => this[slot >> 6] |= 1UL << (slot & 63);

    public void Add(in SlotSet other) => this = Or(other);

    public void Remove(int slot) => this[slot >> 6] &= ~(1UL << (slot & 63));

    public void Set(int slot, bool isIn) => this[slot >> 6] = (this[slot >> 6] & ~(1UL << (slot & 63))) | ((isIn ? 1UL : 0) << (slot & 63));

    /// <summary>How many of the set's slots come before this one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly int Rank(int slot)
    {
        var rank = BitOperations.PopCount(this[slot >> 6] & ((1UL << (slot & 63)) - 1));
        for (var word = 0; word < slot >> 6; word++)
            rank += BitOperations.PopCount(this[word]);
        return rank;
    }

    /// <summary>The first of the set's slots from this one on; -1 after the last.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly int Next(int slot)
    {
        if (slot >= BlockId.Slots)
            return -1;
        var bits = this[slot >> 6] >> (slot & 63) << (slot & 63);
        for (var word = slot >> 6; ; bits = this[word])
        {
            if (bits != 0)
                return (word << 6) + BitOperations.TrailingZeroCount(bits);
            if (++word == Words)
                return -1;
        }
    }

    /// <summary>The set's slot that has <paramref name="rank"/> before it.</summary>
    public readonly int At(int rank)
    {
        var word = 0;
        for (int count; rank >= (count = BitOperations.PopCount(this[word])); rank -= count)
        {
            if (++word == Words)
                return -1;
        }
        var bits = this[word];
        for (; rank > 0; rank--)
            bits &= bits - 1;
        return (word << 6) + BitOperations.TrailingZeroCount(bits);
    }

    /// <summary>What is in this set and not in the other.</summary>
    public readonly SlotSet Without(in SlotSet other) => Of(Vector256.AndNot(Bits, other.Bits));

    /// <summary>What is in either.</summary>
    public readonly SlotSet Or(in SlotSet other) => Of(Bits | other.Bits);

    /// <summary>What is in both.</summary>
    public readonly SlotSet And(in SlotSet other) => Of(Bits & other.Bits);

    /// <summary>The first so many of the set's slots.</summary>
    public readonly SlotSet First(int count)
    {
        if (count >= Count)
            return this;
        var (first, rest) = (this, this);
        for (var slot = Next(0); slot >= 0 && count > 0; slot = Next(slot + 1), count--)
            rest.Remove(slot);
        return first.Without(rest);
    }

    public readonly bool Equals(in SlotSet other) => Bits == other.Bits;

    /// <summary>Its slots; a loop over the set itself would give its words.</summary>
    [UnscopedRef]
    public readonly Enumerator Ascending => new(in this);

    private readonly Vector256<ulong> Bits => Unsafe.BitCast<SlotSet, Vector256<ulong>>(this);

    private static SlotSet Of(Vector256<ulong> bits) => Unsafe.BitCast<Vector256<ulong>, SlotSet>(bits);

    /// <summary>Goes through the words that have slots, and no others: most sets have one slot or two, and a loop over all words is mispredicted for each.</summary>
    [method: MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref struct Enumerator(ref readonly SlotSet set)
    {
        private readonly ref readonly SlotSet _set = ref set;
        private uint _words = (~Vector256.Equals(set.Bits, Vector256<ulong>.Zero)).ExtractMostSignificantBits();
        private ulong _bits;
        private int _first;

        public readonly int Current => _first + BitOperations.TrailingZeroCount(_bits);

        public readonly Enumerator GetEnumerator() => this;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool MoveNext()
        {
            if ((_bits &= _bits - 1) != 0)
                return true;
            if (_words == 0)
                return false;
            var word = BitOperations.TrailingZeroCount(_words) & (Words - 1);
            (_words, _bits, _first) = (_words & (_words - 1), _set[word], word << 6);
            return true;
        }
    }
}
