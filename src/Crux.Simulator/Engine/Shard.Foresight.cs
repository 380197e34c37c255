using System.Runtime.InteropServices;
using Crux.Machines;
using Crux.Machines.Flock;
using Crux.Simulator.Time;

namespace Crux.Simulator.Engine;

/// <content>Fetches the memory of the next events while this one happens: a step further for each, the nearer it comes (ADR 0044).</content>
internal sealed partial class Shard
{
    /// <summary>Fewer nodes than this stay in the processor's caches.</summary>
    private const int ManyNodes = 128;

    private const int NodeLines = 11;
    private const int MachineLines = 5;

    private void Foresee()
    {
        if (_nodes.Count < ManyNodes || _agenda.Next is not { Length: Agenda.Sight } next)
            return;
        Prefetch.At(in CollectionsMarshal.AsSpan(_nodes)[next[5].Node]);
        FetchNode(next[4]);
        FetchMachine(next[3]);
        FootprintOf(next[2])?.FetchParts();
        FetchTables(next[1]);
        FetchEntries(next[0]);
    }

    private void FetchNode(in SimulatedEvent coming)
    {
        Prefetch.Lines(_nodes[coming.Node], NodeLines);
        if (coming.Kind != SimulatedEventKind.Arrival)
            return;
        Payloads.FetchSlot(coming.Payload);
        _world.Plugs.Fetch(coming.From);
    }

    private void FetchMachine(in SimulatedEvent coming)
    {
        if (FootprintOf(coming) is not { } footprint)
            return;
        var node = _nodes[coming.Node];
        Prefetch.Lines(footprint, Footprint.Lines);
        Prefetch.Lines(node.Machine, MachineLines);
        _world.Digests.Fetch(coming.Node);
        if (coming.Kind == SimulatedEventKind.Arrival)
            Payloads.FetchBytes(coming.Payload);
    }

    private void FetchTables(in SimulatedEvent coming)
    {
        if (coming.Kind != SimulatedEventKind.Arrival || FootprintOf(coming) is not { } footprint)
            return;
        var from = _world.Plugs[coming.From].Address;
        var datagram = Payloads.Read(coming.Payload);
        footprint.FetchTables(from, datagram);
        _world.Ciphers.FetchPlaces(Footprint.SaltOf(datagram));
        _world.Wire.Fetch(from);
    }

    private void FetchEntries(in SimulatedEvent coming)
    {
        if (coming.Kind != SimulatedEventKind.Arrival || FootprintOf(coming) is not { } footprint)
            return;
        var datagram = Payloads.Read(coming.Payload);
        footprint.FetchEntries(_world.Plugs[coming.From].Address, datagram);
        _world.Ciphers.Fetch(Footprint.SaltOf(datagram));
    }

    // Null where no machine will be called: a deadline that was moved, a datagram from beyond a cut.
    private Footprint? FootprintOf(in SimulatedEvent coming)
    {
        var node = _nodes[coming.Node];
        var isCall = coming.Kind == SimulatedEventKind.Arrival ? !_world.Links.IsCut || _world.Links.Carries(coming.From, coming.Node) : node.ScheduledAt == coming.At;
        return isCall ? node.Footprint : null;
    }
}
