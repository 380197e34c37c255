using Crux.Machines.Flock;
using Crux.Machines.Flock.Events;
using Crux.Operations;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>Warnings that outlasted their cause, some until the node was restarted.</summary>
public sealed class CuredSignTests
{
    private static readonly NetAddress There = StaticNode.At(66);

    [Fact]
    public async Task A_full_queue_is_told_of_for_a_minute_or_two_however_much_came_before()
    {
        await using var node = await StaticNode.StartAsync(it => it.Traffic.Now.DatagramsReceived = 100_000_000);
        node.Traffic.Now.DatagramsDropped = 500;
        node.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Contains("500 datagrams were dropped", Assert.Single(await WarningsAsync(node)), StringComparison.Ordinal);
        Assert.Contains("(queue-full)", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
        node.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(await WarningsAsync(node));
    }

    [Theory, InlineData(59, 1), InlineData(61, 0)]
    public async Task A_copy_is_warned_of_for_an_hour_and_known_by_its_address_after_that(int minutes, int warnings)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = FlockStanding.None with
        {
            Clones = [new(new CloneSeen(StaticNode.Id(10), "node10", StaticNode.At(10), There), Instant.Zero)],
            ReadAt = Instant.Zero + TimeSpan.FromMinutes(minutes),
        });
        Assert.Equal(warnings, (await WarningsAsync(node)).Count);
        Assert.Contains("(cloned-identity)", (await node.RunAsync("doctor", There.ToString())).Out, StringComparison.Ordinal);
    }

    [Theory, InlineData(RejectReason.ForeignFlock), InlineData(RejectReason.NotAuthentic)]
    public async Task A_member_is_no_stranger_for_having_no_name_here(RejectReason why)
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.View.Start(view => view with { Size = 2_000 });
            it.Desk.Standing = StaticDesk.Crowded with { Foreigners = [new("main", "other", 0, StaticNode.At(9))], Unread = [new(There, 12, why, Instant.Zero)], Inhabited = [There, StaticNode.At(9)] };
        });
        node.Traffic.Now.DatagramsRejected = 11_000;
        Assert.Empty(await WarningsAsync(node));
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("doctor")).Code);
    }

    [Theory, InlineData(ProbeOutcome.Rejected, true), InlineData(ProbeOutcome.Answer, false)]
    public async Task A_revocation_does_not_hide_what_keeps_the_next_machine_at_that_address_out(ProbeOutcome udp, bool isTold)
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Probe, it.Desk.Standing) = (new ProbeResult(udp, udp, null), StaticDesk.Crowded));
        await DoctorTests.LoseNode2Async(node);
        node.Keys.Now = node.Keys.Now with { ShutOut = [new(StaticNode.Id(2), 1790, true)] };
        var finding = (await node.RunAsync("doctor", "10.0.0.2", "--json")).Json.GetProperty("findings")[0];
        Assert.Equal("shut-out", finding.GetProperty("code").GetString());
        Assert.Matches(isTold ? "About the node that is there now: A firewall" : @"a new id\.$", finding.GetProperty("remedy").GetString());
    }

    private static async Task<List<string?>> WarningsAsync(StaticNode node) =>
        [.. (await node.RunAsync("status", "--json")).Json.GetProperty("warnings").EnumerateArray().Select(warning => warning.GetString())];
}
