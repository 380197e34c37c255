using System.Collections;

namespace Crux.Machines.Flock.Membership;

/// <summary>
/// A view's blocks in order, and how many members each has. Most of what a machine does begins with finding a block or a member by
/// its rank, so neither fetches the memory of a block that it isn't about.
/// </summary>
internal sealed class BlockIndex : IReadOnlyList<ViewBlock>
{
    /// <summary>Lines of memory in which a block's records lie.</summary>
    public const int RecordLines = 5;

    private const int BlockLines = 6;
    private const int MaxFetched = 128;

    private readonly Dictionary<BlockId, ViewBlock> _byId = [];
    private ViewBlock[] _blocks = [];
    private (short Live, short Reachable, ushort Lot)[] _counts = [];
    private ViewBlock? _last;

    // The first block where none is missing up to the last: then a block's place follows from its number.
    private BlockId? _unbrokenFrom;

    public int Count { get; private set; }

    public ViewBlock this[int place] => _blocks[place];

    public BlockId IdAt(int place) => _unbrokenFrom is { } first ? first with { Low = first.Low + (ulong)place } : _blocks[place].Id;

    public int LiveAt(int place) => _counts[place].Live;

    /// <summary>The <see cref="BlockId.LotOf"/> of the block at a place.</summary>
    public ushort LotAt(int place) => _counts[place].Lot;

    public ArraySegment<ViewBlock>.Enumerator GetEnumerator() => new ArraySegment<ViewBlock>(_blocks, 0, Count).GetEnumerator();

    IEnumerator<ViewBlock> IEnumerable<ViewBlock>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public ViewBlock? Find(BlockId id)
    {
        if (_unbrokenFrom is { } first)
            return TryPlace(first, id, out var place) ? _blocks[place] : null;
        if (_last is { } last && last.Id == id)
            return last;
        return _byId.TryGetValue(id, out var block) ? _last = block : null;
    }

    /// <summary>Where a block stands, or would.</summary>
    public int PlaceOf(BlockId id) => _unbrokenFrom is { } first && TryPlace(first, id, out var place) ? place : Search(id);

    public void Add(ViewBlock block)
    {
        var place = PlaceOf(block.Id);
        _byId.Add(block.Id, block);
        if (Count == _blocks.Length)
        {
            Array.Resize(ref _blocks, (2 * Count) + 4);
            Array.Resize(ref _counts, _blocks.Length);
        }
        Move(place, place + 1);
        (_blocks[place], _counts[place]) = (block, CountsOf(block));
        LookForGaps();
    }

    public void Remove(ViewBlock block)
    {
        var place = PlaceOf(block.Id);
        _byId.Remove(block.Id);
        Move(place + 1, place);
        _blocks[Count] = null!;
        LookForGaps();
    }

    /// <summary>To be told whenever a block's members have changed.</summary>
    public void Recount(ViewBlock block) => _counts[PlaceOf(block.Id)] = CountsOf(block);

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
        var counts = _counts.AsSpan(0, Count);
        for (var place = 0; place < counts.Length; rank -= counts[place++].Reachable)
        {
            if (rank < counts[place].Reachable)
                return _blocks[place] is var block ? block[block.Reachable.At(rank)] : default;
        }
        throw new InvalidOperationException("The counts of the view's blocks don't add up.");
    }

    /// <summary>Has the processor fetch where a block is looked up.</summary>
    public void FetchPlace(BlockId id)
    {
        if (_unbrokenFrom is { } first && TryPlace(first, id, out var place))
            Prefetch.Element(_blocks, place);
    }

    /// <summary>Has it fetch where all are looked up, unless they are too many to be needed at once.</summary>
    public void FetchPlaces()
    {
        if (Count > MaxFetched)
            return;
        Prefetch.Elements(_blocks, Count);
        Prefetch.Elements(_counts, Count);
    }

    /// <summary>Has it fetch a block, if that is held.</summary>
    public void Fetch(BlockId id) => Prefetch.Lines(Find(id), BlockLines);

    /// <summary>The same without acquaintances and blobs.</summary>
    public void FetchRecords(BlockId id) => Prefetch.Lines(Find(id), RecordLines);

    private int Search(BlockId id)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = _blocks[middle].Id.CompareTo(id) < 0 ? (middle + 1, high) : (low, middle);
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

    private static (short, short, ushort) CountsOf(ViewBlock block) => ((short)block.LiveCount, (short)block.ReachableCount, BlockId.LotOf(block.Key));

    private bool TryPlace(BlockId first, BlockId id, out int place)
    {
        var distance = id.Low - first.Low;
        place = (int)distance;
        return distance < (ulong)Count && id.High == first.High && id.Port == first.Port;
    }

    private void LookForGaps()
    {
        (_last, _unbrokenFrom) = (null, null);
        if (Count > 0 && _blocks[0] is var first && TryPlace(first.Id, _blocks[Count - 1].Id, out var place) && place == Count - 1)
            _unbrokenFrom = first.Id;
    }
}
