using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

/// <summary>The one node has four cores.</summary>
public sealed class ReservationTests
{
    private readonly SimulatedFlock _flock = new(1);

    [Fact]
    public void A_reservation_makes_room_without_a_restart_and_holds_for_an_outdated_instance_and_a_new_scheduler()
    {
        _flock.Apply(List("cpu 4"));
        _flock.Run(20);
        var pids = Pids();
        Assert.Single(pids);

        _flock.Apply(List("cpu 4\nreserve cpu 1"));
        _flock.Run(20);
        Assert.Equal(3, Pids().Count);
        Assert.Contains(pids[0], Pids());

        _flock.ReplaceProctor();
        _flock.Apply(List("cpu 4\nreserve cpu 1\nenv ROUND = \"two\""));
        pids = Pids();
        _flock.Run(240);
        Assert.Equal(3, Pids().Except(pids).Count());
    }

    private static string List(string lines) =>
        string.Join('\n', "abc".Select(name => $"run {name}1 {{\nexec \"/idle\"\n{lines}\n}}"));

    private List<int> Pids() => [.. "abc".SelectMany(name => _flock.Pids($"{name}1"))];
}
