using System.Collections;
using System.Runtime.CompilerServices;

namespace Crux.Machines.Flock.Membership;

/// <summary>
/// A view's blocks in order, and how many members each has. Most of what a machine does begins with finding a block or a member by
/// its rank, so neither fetches the memory of a block that it isn't about.
/// </summary>
internal sealed class BlockIndex : IReadOnlyList<ViewBlock>
{
    /// <summary>Blanks made at once; a view that has few blocks makes fewer.</summary>
    private const int MaxBlanks = 28;

    private readonly Stack<ViewBlock> _blanks = new();
    private ViewBlock[] _blocks = [];
    private (short Live, short Reachable, ushort Lot, byte Distance)[] _counts = [];

    // While all lie within 256 blocks of the first, as in any /16, a block's place follows from its distance to that one.
    private BlockId _first;
    private SlotSet _distances;
    private bool _isUnbroken;

    // Only where they don't.
    private Dictionary<BlockId, ViewBlock>? _scattered;

    public int Count { get; private set; }

    public ViewBlock this[int place] => _blocks[place];

    public BlockId IdAt(int place) => _scattered is null ? _first with { Low = _first.Low + _counts[place].Distance } : _blocks[place].Id;

    public int LiveAt(int place) => _counts[place].Live;

    /// <summary>The <see cref="BlockId.LotOf"/> of the block at a place.</summary>
    public ushort LotAt(int place) => _counts[place].Lot;

    public ArraySegment<ViewBlock>.Enumerator GetEnumerator() => new ArraySegment<ViewBlock>(_blocks, 0, Count).GetEnumerator();

    IEnumerator<ViewBlock> IEnumerable<ViewBlock>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ViewBlock? Find(in BlockId id) => TryPlace(id, out var place) ? _blocks[place] : _scattered?.GetValueOrDefault(id);

    /// <summary>Where a block stands, or would.</summary>
    public int PlaceOf(in BlockId id) => TryPlace(id, out var place) ? place : Search(id);

    /// <summary>One that is yet to become a block. Many are made at once, and so lie together: a page that a call touches costs as much as several lines.</summary>
    public ViewBlock TakeBlank()
    {
        for (var made = _blanks.Count > 0 ? 0 : Math.Clamp(2 * Count, 1, MaxBlanks); made > 0; made--)
            _blanks.Push(new ViewBlock());
        return _blanks.Pop();
    }

    public void Add(ViewBlock block)
    {
        var place = PlaceOf(block.Id);
        if (Count == _blocks.Length)
        {
            Array.Resize(ref _blocks, (2 * Count) + 4);
            Array.Resize(ref _counts, _blocks.Length);
        }
        Move(place, place + 1);
        (_blocks[place], _counts[place]) = (block, CountsOf(block));
        if (_scattered is not null)
            _scattered.Add(block.Id, block);
        else if (Count > 1 && place > 0 && IsNear(block.Id))
            Mark(place, block.Id);
        else
            Survey();
    }

    public void Remove(ViewBlock block)
    {
        var place = PlaceOf(block.Id);
        Move(place + 1, place);
        _blocks[Count] = null!;
        if (_scattered?.Remove(block.Id) != true || Count == 0 || AreNear(_blocks[0].Id, _blocks[Count - 1].Id))
            Survey();
    }

    /// <summary>To be told whenever a block's members have changed.</summary>
    public void Recount(ViewBlock block)
    {
        ref var counts = ref _counts[PlaceOf(block.Id)];
        (counts.Live, counts.Reachable) = ((short)block.LiveCount, (short)block.ReachableCount);
    }

    /// <summary>The same where so many reachable ones were added.</summary>
    public void CountArrivals(in BlockId id, int count)
    {
        ref var counts = ref _counts[PlaceOf(id)];
        counts.Live += (short)count;
        counts.Reachable += (short)count;
    }

    /// <summary>How many reachable members stand before an address.</summary>
    public int RankOf(NetAddress address)
    {
        var (rank, place) = (0, PlaceOf(BlockId.Of(address)));
        foreach (var count in _counts.AsSpan(0, place))
            rank += count.Reachable;
        return Find(BlockId.Of(address)) is { } block ? rank + block.Reachable.Rank(BlockId.SlotOf(address)) : rank;
    }

    /// <summary>The reachable member before which so many stand; there must be one.</summary>
    public MemberRecord At(int rank)
    {
        var block = BlockAt(ref rank);
        return block[block.Reachable.At(rank)];
    }

    // What is left of the rank counts within the block.
    private ViewBlock BlockAt(ref int rank)
    {
        var counts = _counts.AsSpan(0, Count);
        for (int place = 0, left = rank; place < counts.Length; left -= counts[place++].Reachable)
        {
            if (left >= counts[place].Reachable)
                continue;
            rank = left;
            return _blocks[place];
        }
        throw new InvalidOperationException("The counts of the view's blocks don't add up.");
    }

    private int Search(BlockId id)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = IdAt(middle).CompareTo(id) < 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    // All from one place on.
    private void Move(int from, int to)
    {
        Array.Copy(_blocks, from, _blocks, to, Count - from);
        Array.Copy(_counts, from, _counts, to, Count - from);
        Count += to - from;
    }

    private static (short, short, ushort, byte) CountsOf(ViewBlock block) => ((short)block.LiveCount, (short)block.ReachableCount, BlockId.LotOf(block.Key), 0);

    private static bool AreNear(in BlockId first, in BlockId id) => id.Low - first.Low < BlockId.Slots && id.High == first.High && id.Port == first.Port;

    private bool IsNear(in BlockId id) => AreNear(_first, id);

    // False also where they are scattered.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryPlace(in BlockId id, out int place)
    {
        place = (int)(id.Low - _first.Low);
        if (!IsNear(id) || !_distances.Has(place))
            return false;
        if (!_isUnbroken)
            place = _distances.Rank(place);
        return true;
    }

    private void Mark(int place, BlockId id)
    {
        _counts[place].Distance = (byte)(id.Low - _first.Low);
        _distances.Add(_counts[place].Distance);
        _isUnbroken = _counts[Count - 1].Distance == Count - 1;
    }

    private void Survey()
    {
        (_first, _distances, _scattered) = (Count == 0 ? default : _blocks[0].Id, default, null);
        if (Count > 0 && !IsNear(_blocks[Count - 1].Id))
            _scattered = this.ToDictionary(static block => block.Id);
        for (var place = 0; place < Count && _scattered is null; place++)
            Mark(place, _blocks[place].Id);
    }
}
