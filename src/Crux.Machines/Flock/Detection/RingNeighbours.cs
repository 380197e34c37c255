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

    /// <summary>A neighbour has gone: <see cref="Rebuild"/> before asking.</summary>
    public bool IsStale { get; private set; } = true;

    /// <summary>Grows with every change.</summary>
    public int Version { get; private set; }

    public ulong Salt => salt;

    /// <summary>The neighbour on a ring; null where there is nobody else.</summary>
    public NetAddress? On(int ring) => _distances[ring] == ulong.MaxValue ? null : _who[ring];

    public bool Holds(NetAddress address)
    {
        for (var ring = 0; ring < Ring.Count; ring++)
        {
            if (_who[ring] == address && _distances[ring] != ulong.MaxValue)
                return true;
        }
        return false;
    }

    public void Enter(in MemberRecord member)
    {
        if (member.Address == self)
            return;
        if (IsStale)
        {
            // The same boot in another life: nobody has moved.
            IsStale = _gone != member.Salt;
            _gone = 0;
            return;
        }
        Compare(member.Salt, member.Address);
    }

    public void Enter(in Arrivals arrivals)
    {
        var salts = arrivals.Salts;
        for (var i = 0; i < salts.Length; i++)
        {
            if (IsStale || IsNearer(salts[i]))
                Enter(arrivals.RecordOf(i));
        }
    }

    public void Leave(in MemberRecord member)
    {
        if (!Holds(member.Address))
            return;
        _gone = IsStale ? 0 : member.Salt;
        IsStale = true;
    }

    /// <summary>Searches the view again.</summary>
    public void Rebuild(ViewTable view, Predicate<ulong>? except = null)
    {
        (IsStale, _gone) = (false, 0);
        Version++;
        _distances[..].Fill(ulong.MaxValue);
        foreach (var block in view.Blocks)
        {
            for (var word = 0; word < SlotSet.Words; word++)
            {
                for (var bits = block.Reachable[word]; bits != 0; bits &= bits - 1)
                {
                    var slot = (word << 6) + System.Numerics.BitOperations.TrailingZeroCount(bits);
                    if (block.SaltAt(slot) is var other && IsNearer(other) && block.Id.Slot((byte)slot) is var address && address != self && except?.Invoke(other) != true)
                        Compare(other, address);
                }
            }
        }
    }

    private ulong WayTo(ulong other) => before ? salt - other : other - salt;

    // Hardly anybody is nearer than all that were here. Written out, for it is asked of every member.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsNearer(ulong other)
    {
        var way = WayTo(other);
        return Ring.PlaceOf(way, 0) < _distances[0] || Ring.PlaceOf(way, 1) < _distances[1] || Ring.PlaceOf(way, 2) < _distances[2] || Ring.PlaceOf(way, 3) < _distances[3]
            || Ring.PlaceOf(way, 4) < _distances[4] || Ring.PlaceOf(way, 5) < _distances[5] || Ring.PlaceOf(way, 6) < _distances[6] || Ring.PlaceOf(way, 7) < _distances[7];
    }

    private void Compare(ulong other, NetAddress address)
    {
        for (var ring = 0; ring < Ring.Count; ring++)
        {
            var distance = Ring.PlaceOf(WayTo(other), ring);
            if (distance >= _distances[ring])
                continue;
            (_distances[ring], _who[ring]) = (distance, address);
            Version++;
        }
    }

    [InlineArray(Ring.Count)]
    private struct OnRings<T>
    {
        private T _first;
    }
}
