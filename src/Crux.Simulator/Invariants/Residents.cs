using System.Collections;
using Crux.Machines.Flock.Membership;
using Crux.Simulator.Network;

namespace Crux.Simulator.Invariants;

/// <summary>Who ever was at which address. The flock of each can be asked a hundred million times in one history.</summary>
internal sealed class Residents(AddressPlaces places)
{
    private static readonly List<SimulatedNode> None = [];

    private readonly Dictionary<NetAddress, List<SimulatedNode>> _all = [];

    // For each flock a bit by place in the range: so little stays in the processor's cache.
    private readonly List<BitArray> _places = [];

    public void Add(SimulatedNode node)
    {
        if (!_all.TryGetValue(node.Address, out var here))
            _all.Add(node.Address, here = []);
        if (!here.Contains(node))
            here.Add(node);
        if (!places.TryFind(node.Address, out var place))
            return;
        while (_places.Count <= node.Flock)
            _places.Add(new BitArray((int)places.Count));
        _places[node.Flock][(int)place] = true;
    }

    public List<SimulatedNode> At(NetAddress address) => _all.GetValueOrDefault(address) ?? None;

    /// <summary>Whether a node of this flock is, or was, at an address.</summary>
    public bool Holds(NetAddress address, int flock) =>
        places.TryFind(address, out var place) ? flock < _places.Count && _places[flock][(int)place] : Held(address, flock);

    /// <summary>Whether that is so at the addresses of all these.</summary>
    public bool HoldsAll(in Arrivals arrivals, int flock)
    {
        foreach (var address in arrivals.Addresses)
        {
            if (!Holds(address, flock))
                return false;
        }
        return true;
    }

    // Apart, so that the usual answer makes no closure.
    private bool Held(NetAddress address, int flock) => At(address).Exists(node => node.Flock == flock);
}
