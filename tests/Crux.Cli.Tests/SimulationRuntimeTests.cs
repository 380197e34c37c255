using System.Text;
using Crux.Simulator.Scenarios;

namespace Crux.Cli.Tests;

public sealed class SimulationRuntimeTests
{
    [Theory]
    [InlineData("cold-1k", 1, false)]
    [InlineData("cold-1k", 3, true)]
    [InlineData("rest-bursts", 1, true)]
    [InlineData("keys-day", 1, true)]
    public void Many_nodes_pay_for_a_new_beginning_and_so_do_fewer_for_long(string name, int seeds, bool pays) =>
        Assert.Equal(pays, SimulationRuntime.PaysFor(ScenarioLibrary.Read(name), seeds));

    [Theory]
    [InlineData("""{ "do": "crash", "nodes": 1, "at": "600s" }, { "do": "crash", "nodes": 1, "after": "600s" }""", true)]
    [InlineData("""{ "do": "crash", "nodes": 1, "after": "600s" }, { "do": "crash", "nodes": 1, "at": "700s" }""", false)]
    [InlineData("""{ "do": "pause", "nodes": 1, "for": "1200s" }, { "do": "crash", "nodes": 1 }""", true)]
    [InlineData("""{ "do": "await", "what": "rest", "within": "1200s" }""", false)]
    public void A_timeline_counts_with_the_time_that_it_surely_takes(string steps, bool pays)
    {
        var scenario = ScenarioReader.Read("mine", Encoding.UTF8.GetBytes($$"""{ "nodes": 100, "timeline": [{{steps}}] }"""));
        Assert.Equal(pays, SimulationRuntime.PaysFor(scenario, 1));
    }
}
