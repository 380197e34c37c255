using Crux.Operations;
using Crux.Protos;

namespace Crux.Cli.Tests;

public sealed class ServicesTests
{
    [Fact]
    public async Task Services_stand_by_api_and_the_newest_version_first()
    {
        await using var node = await StaticNode.StartAsync();
        var run = await node.RunAsync("services");
        Assert.Equal(
            """
            VERSION      AT            ADDRESS          STATUS
            chess1_1     node1:41003   10.0.0.1:41003   draining
            galumph2_10  node2:41002   10.0.0.2:41002   serving
            galumph2_3   node2:41000   10.0.0.2:41000   unhealthy  names: the table is empty
            galumph2_3   node10:41001  10.0.0.10:41001  serving

            """,
            run.Out);
        Assert.Equal(ExitCode.Ok, run.Code);
    }

    [Fact]
    public async Task With_steward_away_they_come_from_the_cache_and_it_says_so()
    {
        await using var node = await StaticNode.StartAsync(it => it.Registry.Steward = StewardState.Absent);
        var run = await node.RunAsync("services");
        Assert.Contains("galumph2_10", run.Out, StringComparison.Ordinal);
        Assert.EndsWith("! The registry is unreachable: this answer comes from the node's cache. See 'crux leader'.\n", run.Out, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, run.Code);
        var json = (await node.RunAsync("services", "--json")).Json;
        Assert.Equal("absent", json.GetProperty("steward").GetString());
        Assert.Equal(4, json.GetProperty("services").GetArrayLength());
        Assert.NotEqual("", json.GetProperty("note").GetString());
    }

    [Fact]
    public async Task What_a_service_says_of_itself_is_text_and_no_command_to_the_terminal()
    {
        await using var node = await StaticNode.StartAsync(it => it.Registry.Entries[0] = StaticNode.Entry("galumph2_3", 10, 41001, Protos.Status.Unhealthy, "one\n\e[2Jtwo"));
        var run = await node.RunAsync("services");
        Assert.Contains("unhealthy  one  [2Jtwo\n", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', run.Out);
    }

    [Fact]
    public async Task A_time_that_no_calendar_has_is_shown_all_the_same()
    {
        await using var node = await StaticNode.StartAsync(it => it.Registry.Entries[0].IssuedUnixMs = long.MaxValue);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("services", "--json")).Code);
    }

    [Fact]
    public async Task No_service_is_an_answer()
    {
        await using var node = await StaticNode.StartAsync(it => it.Registry.Entries.Clear());
        var run = await node.RunAsync("services");
        Assert.Equal("No service is registered.\n", run.Out);
        Assert.Equal(ExitCode.Ok, run.Code);
        node.Registry.Steward = Protos.StewardState.Absent;
        Assert.StartsWith("This node knows of no service.\n", (await node.RunAsync("services")).Out, StringComparison.Ordinal);
    }
}
