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
        FetchNode(next[3]);
        FetchMachine(next[2]);
        FootprintOf(next[1])?.FetchParts();
        if (next[0].Kind == SimulatedEventKind.Arrival)
            FootprintOf(next[0])?.FetchTables(_world.Plugs[next[0].From].Address, Payloads.Read(next[0].Payload));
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

    // Null where no machine will be called: a deadline that was moved, a datagram from beyond a cut.
    private Footprint? FootprintOf(in SimulatedEvent coming)
    {
        var node = _nodes[coming.Node];
        var isCall = coming.Kind == SimulatedEventKind.Arrival ? !_world.Links.IsCut || _world.Links.Carries(coming.From, coming.Node) : node.ScheduledAt == coming.At;
        return isCall ? node.Footprint : null;
    }
}
