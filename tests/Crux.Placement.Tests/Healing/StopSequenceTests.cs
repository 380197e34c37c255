using Crux.Intent;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Healing;

/// <summary>The order of stops in a drain.</summary>
public sealed class StopSequenceTests
{
    private const string Agents =
        "run agent1 on all { exec \"/agent\" }\nrun mesh1 on all after agent1 { exec \"/mesh\" }\n";

    private readonly SimulatedFlock _flock = new(2);

    private SimulatedNode Drained => _flock.Nodes[0];

    [Theory]
    [InlineData("run web1 after agent1")]
    [InlineData("run web1")]
    [InlineData("run web1 after agent1 { exclusive }")]
    public void Agents_stop_last_in_the_reverse_order_of_their_starts(string web)
    {
        var stops = new List<string>();
        Drained.Stopping += status => stops.Add($"{ServiceNames.ApiOf(status.Instance)} of {Drained.Running.Count()}");

        Drain(Agents + web);

        Assert.Equal(["web1 of 3", "mesh1 of 2", "agent1 of 1"], stops);
        Assert.Equal((1, "n2"), (_flock.Serving("web1"), _flock.Where("agent1")));
    }

    [Fact]
    public void Agents_stay_while_an_instance_cannot_leave()
    {
        Drain(Agents + "run web1 { volume data }");

        Assert.Equal(3, Drained.Running.Count());
        Assert.Equal(
            "web1 to leave n1, before it stops there",
            _flock.State.Services.Single(it => it.Name == "mesh1").WaitsFor
        );
    }

    private void Drain(string list)
    {
        _flock.Apply(list);
        _flock.RunUntil("done");
        _flock.Run(5);
        Assert.Equal("n1", _flock.Where("web1"));
        _flock.Write(IntentKeys.Drains + Drained.Id, "n1"u8.ToArray());
        _flock.Run(30);
    }
}
