using System.Numerics;
using System.Runtime.Intrinsics;
using Crux.Machines.Flock.Membership;
using Crux.Simulator.Network;

namespace Crux.Simulator.Invariants;

/// <summary>Who ever was at which address. The flock of each can be asked a hundred million times in one history.</summary>
internal sealed class Residents(AddressPlaces places)
{
    private static readonly List<SimulatedNode> None = [];

    private readonly Dictionary<NetAddress, List<SimulatedNode>> _all = [];

    // For each flock a bit by place in the range: so little stays in the processor's cache.
    private readonly List<ulong[]> _places = [];

    public void Add(SimulatedNode node)
    {
        if (!_all.TryGetValue(node.Address, out var here))
            _all.Add(node.Address, here = []);
        if (!here.Contains(node))
            here.Add(node);
        if (!places.TryFind(node.Address, out var place))
            return;
        while (_places.Count <= node.Flock)
            _places.Add(new ulong[(places.Count + 63) / 64]);
        _places[node.Flock][place / 64] |= 1UL << (int)(place % 64);
    }

    public List<SimulatedNode> At(NetAddress address) => _all.GetValueOrDefault(address) ?? None;

    /// <summary>Whether a node of this flock is, or was, at an address.</summary>
    public bool Holds(NetAddress address, int flock) =>
        places.TryFind(address, out var place) ? flock < _places.Count && (_places[flock][place / 64] >> (int)(place % 64) & 1) != 0 : Held(address, flock);

    /// <summary>Whether that is so at the addresses of all these.</summary>
    public bool HoldsAll(in Arrivals arrivals, int flock)
    {
        var ours = flock < _places.Count ? _places[flock] : [];
        foreach (ref readonly var block in arrivals.Blocks)
        {
            var bitmap = block.Bitmap;
            var isMapped = places.TryFind(block.First, out var place) && place % 64 == 0 && (place / 64) + bitmap.Length <= ours.Length;
            if (isMapped && Vector256.AndNot(Vector256.Create(bitmap), Vector256.Create(ours, (int)(place / 64))) == Vector256<ulong>.Zero)
                continue;
            if (!HoldsEach(block, flock))
                return false;
        }
        return true;
    }

    private bool HoldsEach(in BlockArrivals block, int flock)
    {
        for (var word = 0; word < block.Bitmap.Length; word++)
        {
            for (var bits = block.Bitmap[word]; bits != 0; bits &= bits - 1)
            {
                if (!Holds(block.First with { Low = block.First.Low + (ulong)((64 * word) + BitOperations.TrailingZeroCount(bits)) }, flock))
                    return false;
            }
        }
        return true;
    }

    // Apart, so that the usual answer makes no closure.
    private bool Held(NetAddress address, int flock) => At(address).Exists(node => node.Flock == flock);
}
