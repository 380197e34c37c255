using System.Numerics;
using System.Runtime.CompilerServices;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>Who stands next to one boot on each ring. Whoever comes costs eight comparisons; only when a neighbour goes is the view searched.</summary>
/// <param name="salt">The boot whose neighbours they are.</param>
/// <param name="self">Its address.</param>
/// <param name="before">Those before it, whom it watches; else those after it, who watch it.</param>
internal sealed class RingNeighbours(ulong salt, NetAddress self, bool before)
{
    private OnRings<ulong> _distances;
    private OnRings<NetAddress> _who;
    private ulong _gone;

    // A bit for each ring whose neighbour has gone.
    private int _vacant = (1 << Ring.Count) - 1;

    /// <summary>A neighbour has gone: <see cref="Rebuild"/> before asking.</summary>
    public bool IsStale => _vacant != 0;

    /// <summary>Grows with every change.</summary>
    public int Version { get; private set; }

    public ulong Salt => salt;

    /// <summary>The neighbour on a ring; null where there is nobody else.</summary>
    public NetAddress? On(int ring) => _distances[ring] == ulong.MaxValue ? null : _who[ring];

    public void Enter(in MemberRecord member)
    {
        if (member.Address == self)
            return;
        // The same boot in another life: nobody has moved.
        if (_gone != 0 && _gone == member.Salt)
            _vacant = 0;
        _gone = 0;
        if (!IsNear(member.Salt))
            return;
        for (var ring = 0; ring < Ring.Count; ring++)
        {
            if (DistanceOf(member.Salt, ring) is var distance && distance < _distances[ring])
                (_distances[ring], _who[ring], Version) = (distance, member.Address, Version + 1);
        }
    }

    public void Enter(in Arrivals arrivals)
    {
        var salts = arrivals.Salts;
        for (var i = 0; i < salts.Length; i++)
        {
            if (IsStale || IsNear(salts[i]))
                Enter(arrivals.RecordOf(i));
        }
    }

    public void Leave(in MemberRecord member)
    {
        if (!IsNear(member.Salt))
            return;
        var left = 0;
        for (var ring = 0; ring < Ring.Count; ring++)
            left |= On(ring) == member.Address ? 1 << ring : 0;
        if (left != 0)
            (_gone, _vacant) = (IsStale ? 0 : member.Salt, _vacant | left);
    }

    /// <summary>Searches the view again, on the rings whose neighbour has gone.</summary>
    public void Rebuild(ViewTable view, Predicate<ulong>? except = null)
    {
        for (var rings = _vacant; rings != 0; rings &= rings - 1)
            _distances[BitOperations.TrailingZeroCount(rings)] = ulong.MaxValue;
        Span<ulong> room = stackalloc ulong[BlockId.Slots];
        foreach (var block in view.Blocks)
        {
            var salts = block.SaltsOf(block.Reachable, room);
            for (var rings = _vacant; rings != 0; rings &= rings - 1)
                Search(block, salts, BitOperations.TrailingZeroCount(rings), except);
        }
        (_vacant, _gone, Version) = (0, 0, Version + 1);
    }

    private void Search(ViewBlock block, ReadOnlySpan<ulong> salts, int ring, Predicate<ulong>? except)
    {
        // The distance of who stands one salt further is what each salt further adds.
        var (mine, step, least) = (salt, DistanceOf(salt + 1, ring), _distances[ring]);
        for (var i = 0; i < salts.Length; i++)
        {
            var distance = (salts[i] - mine) * step;
            if (distance < least && block.Id.Slot((byte)block.Reachable.At(i)) is var address && address != self && except?.Invoke(salts[i]) != true)
                (_distances[ring], _who[ring]) = (least = distance, address);
        }
    }

    private ulong WayTo(ulong other) => before ? salt - other : other - salt;

    private ulong DistanceOf(ulong other, int ring) => Ring.PlaceOf(WayTo(other), ring);

    // Hardly anybody is as near as a neighbour. Written out, for it is asked of every member; with vectors a Xeon lowers its clock.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsNear(ulong other)
    {
        var way = WayTo(other);
        return Ring.PlaceOf(way, 0) <= _distances[0] || Ring.PlaceOf(way, 1) <= _distances[1] || Ring.PlaceOf(way, 2) <= _distances[2] || Ring.PlaceOf(way, 3) <= _distances[3]
            || Ring.PlaceOf(way, 4) <= _distances[4] || Ring.PlaceOf(way, 5) <= _distances[5] || Ring.PlaceOf(way, 6) <= _distances[6] || Ring.PlaceOf(way, 7) <= _distances[7];
    }

    [InlineArray(Ring.Count)]
    private struct OnRings<T>
    {
        private T _first;
    }
}
