using System.Collections;
using System.Runtime.InteropServices;

namespace Crux.Machines.Flock.Membership;

/// <summary>
/// A view's blocks in order, and how many members each has. Most of what a machine does begins with finding a block or a member by
/// its rank, so neither fetches the memory of a block that it isn't about.
/// </summary>
internal sealed class BlockIndex : IReadOnlyList<ViewBlock>
{
    private readonly List<ViewBlock> _blocks = [];
    private readonly List<(short Live, short Reachable)> _counts = [];
    private readonly Dictionary<BlockId, ViewBlock> _byId = [];
    private ViewBlock? _last;

    // The first block where none is missing up to the last: then a block's place follows from its number.
    private BlockId? _unbrokenFrom;

    public int Count => _blocks.Count;

    public ViewBlock this[int place] => _blocks[place];

    public BlockId IdAt(int place) => _unbrokenFrom is { } first ? first with { Low = first.Low + (ulong)place } : _blocks[place].Id;

    public int LiveAt(int place) => _counts[place].Live;

    public List<ViewBlock>.Enumerator GetEnumerator() => _blocks.GetEnumerator();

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
    public int PlaceOf(BlockId id)
    {
        if (_unbrokenFrom is { } first && TryPlace(first, id, out var place))
            return place;
        var (low, high) = (0, _blocks.Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = _blocks[middle].Id.CompareTo(id) < 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    public void Add(ViewBlock block)
    {
        var place = PlaceOf(block.Id);
        _byId.Add(block.Id, block);
        _blocks.Insert(place, block);
        _counts.Insert(place, CountsOf(block));
        LookForGaps();
    }

    public void Remove(ViewBlock block)
    {
        var place = PlaceOf(block.Id);
        _byId.Remove(block.Id);
        _blocks.RemoveAt(place);
        _counts.RemoveAt(place);
        LookForGaps();
    }

    /// <summary>To be told whenever a block's members have changed.</summary>
    public void Recount(ViewBlock block) => _counts[PlaceOf(block.Id)] = CountsOf(block);

    /// <summary>How many reachable members stand before an address.</summary>
    public int RankOf(NetAddress address)
    {
        var (rank, place) = (0, PlaceOf(BlockId.Of(address)));
        foreach (var count in CollectionsMarshal.AsSpan(_counts)[..place])
            rank += count.Reachable;
        return Find(BlockId.Of(address)) is { } block ? rank + block.Reachable.Rank(BlockId.SlotOf(address)) : rank;
    }

    /// <summary>The reachable member before which so many stand; there must be one.</summary>
    public MemberRecord At(int rank)
    {
        var counts = CollectionsMarshal.AsSpan(_counts);
        for (var place = 0; place < counts.Length; rank -= counts[place++].Reachable)
        {
            if (rank < counts[place].Reachable)
                return _blocks[place] is var block ? block[block.Reachable.At(rank)] : default;
        }
        throw new InvalidOperationException("The counts of the view's blocks don't add up.");
    }

    private static (short, short) CountsOf(ViewBlock block) => ((short)block.LiveCount, (short)block.ReachableCount);

    private bool TryPlace(BlockId first, BlockId id, out int place)
    {
        var distance = id.Low - first.Low;
        place = (int)distance;
        return distance < (ulong)_blocks.Count && id.High == first.High && id.Port == first.Port;
    }

    private void LookForGaps()
    {
        (_last, _unbrokenFrom) = (null, null);
        if (_blocks is [var first, ..] && TryPlace(first.Id, _blocks[^1].Id, out var place) && place == _blocks.Count - 1)
            _unbrokenFrom = first.Id;
    }
}
