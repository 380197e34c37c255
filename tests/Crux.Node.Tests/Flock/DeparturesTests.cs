using Crux.Machines.Flock.Events;
using Crux.Node.Flock;

namespace Crux.Node.Tests.Flock;

public sealed class DeparturesTests
{
    private readonly Departures _departures = new();

    [Fact]
    public void An_address_keeps_its_last_departure_until_somebody_joins_there()
    {
        _departures.Note(new MemberLeft(At(1), Departure.Evicted));
        _departures.Note(new MemberLeft(At(2), Departure.Evicted));
        _departures.Note(new MemberLeft(At(1), Departure.Left));
        Assert.Equal([new(At(2), Departure.Evicted), new(At(1), Departure.Left)], _departures.All);

        _departures.Note(new MemberJoined(At(2) with { Name = "successor" }));
        _departures.Note(new MemberLeft(At(2), Departure.Replaced));
        Assert.Equal([new(At(1), Departure.Left)], _departures.All);
    }

    [Fact]
    public void Of_too_many_the_first_are_forgotten()
    {
        for (var host = 1u; host <= Departures.MaxKept + 5; host++)
            _departures.Note(new MemberLeft(At(host), Departure.Evicted));

        Assert.Equal((Departures.MaxKept, At(6)), (_departures.All.Count, _departures.All[0].Member));
    }

    private static Member At(uint host) => new() { Id = new NodeId(host, host), Name = $"node{host}", Address = NetAddress.V4(0x0a000000 + host, 23123), Incarnation = 1 };
}
