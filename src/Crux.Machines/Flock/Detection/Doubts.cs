using System.Runtime.InteropServices;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>The doubts that this node has, one for an address at most, in the order of their addresses. In a split there are dozens, and every answer has all looked at.</summary>
internal sealed class Doubts
{
    private readonly List<NetAddress> _addresses = [];
    private readonly List<Doubt> _doubts = [];

    public int Count => _addresses.Count;

    /// <summary>Valid until one is set or removed.</summary>
    public ReadOnlySpan<Doubt> All => Count == 0 ? [] : CollectionsMarshal.AsSpan(_doubts);

    public bool Has(NetAddress address) => PlaceOf(address) >= 0;

    public Doubt? Find(NetAddress address) => PlaceOf(address) is >= 0 and var place ? _doubts[place] : null;

    /// <summary>Adds one, in place of any other of its address.</summary>
    public void Set(Doubt doubt)
    {
        Remove(doubt.Record.Address);
        var place = ~PlaceOf(doubt.Record.Address);
        _addresses.Insert(place, doubt.Record.Address);
        _doubts.Insert(place, doubt);
    }

    public void Remove(NetAddress address)
    {
        if (PlaceOf(address) is not (>= 0 and var place))
            return;
        _addresses.RemoveAt(place);
        _doubts.RemoveAt(place);
    }

    public void Clear()
    {
        _addresses.Clear();
        _doubts.Clear();
    }

    /// <summary>An answer to a probe, and how many of this node's probes have come there.</summary>
    public void OnAnswer(Slot from, uint number, ushort heard, Instant at, Ears ears)
    {
        var lost = (ushort)(number + 1 - heard);
        // It falls a little where probes overtake each other, and leaps either way where one of the two counts anew.
        var unarrived = Math.Abs((int)(short)(lost - from.ProbesLost));
        from.ProbesLost = lost;
        var doubt = Find(from.Address);
        doubt?.OnAnswer(number, heard, unarrived, at, ears);
        if (doubt?.Trial is not { } trial)
            return;
        foreach (var other in All)
            trial.IsDisputed |= other != doubt && other is { IsTrial: true, IsHeard: true, Subject.HearsPoorly: false };
    }

    // The complement of where it would stand, if it doesn't.
    private int PlaceOf(NetAddress address) => Count == 0 ? ~0 : CollectionsMarshal.AsSpan(_addresses).BinarySearch(address);
}
