using Crux.Operations;
using Crux.Protos;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>Datagrams get through, and TCP does not. The doctor said that all was well. Node 2 leads.</summary>
public sealed class TcpPathTests
{
    [Theory]
    [InlineData("", ProbeOutcome.Silence, "allow TCP port 23123 out of this machine and into node2")]
    [InlineData("node2", ProbeOutcome.Refused, "allow TCP port 23123 out of this machine and into node2")]
    [InlineData("", ProbeOutcome.Answer, "'ping -s 9000 10.0.0.2'")]
    [InlineData("node2", ProbeOutcome.Answer, "'ping -s 9000 10.0.0.2'")]
    public async Task A_node_without_the_steward_of_a_leader_that_lives_asks_that_one_s_port_why(string asked, ProbeOutcome tcp, string remedy)
    {
        await using var node = await StaticNode.StartAsync(it => State(it, tcp, StewardState.Absent));
        var run = await node.RunAsync(["doctor", .. asked.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--json"]);
        var finding = run.Json.GetProperty("findings")[0];
        Assert.Equal((ExitCode.No, "no-steward"), (run.Code, finding.GetProperty("code").GetString()));
        Assert.Contains(remedy, finding.GetProperty("remedy").GetString(), StringComparison.Ordinal);
    }

    [Theory, InlineData("doctor", 10_000, true), InlineData("doctor node2", 10_000, true), InlineData("doctor", 10, false)]
    public async Task Among_thousands_it_may_only_stand_in_line(string command, int members, bool isSaid)
    {
        await using var node = new StaticNode();
        State(node, ProbeOutcome.Silence, StewardState.Absent);
        node.View.Start(view => view with { Size = members });
        await node.ListenAsync();
        node.Time.Advance(TimeSpan.FromMinutes(1));
        var told = (await node.RunAsync(command.Split(' '))).Out;
        Assert.Contains("(no-steward)", told, StringComparison.Ordinal);
        Assert.Equal(isSaid, told.Contains("be waiting to connect", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(ProbeOutcome.Silence, "no-tcp")]
    [InlineData(ProbeOutcome.Forbidden, "no-tcp")]
    [InlineData(ProbeOutcome.Answer, "member")]
    public async Task A_member_whose_port_is_closed_is_told_before_it_leads(ProbeOutcome tcp, string code)
    {
        await using var node = await StaticNode.StartAsync(it => State(it, tcp, StewardState.Ready));
        Assert.Equal(code, (await node.RunAsync("doctor", "node10", "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Fact]
    public async Task A_member_to_which_the_kernel_knows_no_way_may_be_beyond_a_wrong_netmask()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Probe = new ProbeResult(ProbeOutcome.NoWay, ProbeOutcome.NoWay, null));
        Assert.Contains("see 'ip route get 10.0.0.2', and compare the netmasks", (await node.RunAsync("doctor", "node2")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_that_does_not_reach_its_own_steward_says_so()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            State(it, ProbeOutcome.Silence, StewardState.Absent);
            it.View.Start(view => view with { Leader = view.Self });
        });
        Assert.Contains("This node leads, but can't reach its own registry. (no-steward)", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_that_has_just_come_is_given_time()
    {
        await using var node = new StaticNode();
        State(node, ProbeOutcome.Silence, StewardState.Absent);
        await node.ListenAsync();
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("doctor")).Code);
    }

    [Fact]
    public async Task A_leader_that_is_not_elected_has_no_steward_to_be_reached()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            State(it, ProbeOutcome.Silence, StewardState.Absent);
            it.View.Start(view => view with { Grade = LeaderGrade.Provisional });
        });
        Assert.DoesNotContain("no-steward", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
    }

    private static void State(StaticNode node, ProbeOutcome tcp, StewardState steward) =>
        (node.Desk.Probe, node.Desk.Standing, node.Registry.Steward) = (new ProbeResult(ProbeOutcome.Answer, tcp, null), FlockStanding.None with { Ranges = StaticDesk.Crowded.Ranges }, steward);
}
