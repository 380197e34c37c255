using Crux.Machines.Flock;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>A fulcrum in a container on the machine 10.0.0.66. The doctor said that it had another secret, and that it would join in a moment.</summary>
public sealed class AddressTranslationTests
{
    [Theory]
    [InlineData("", ProbeOutcome.Silence, "nat")]
    [InlineData("10.0.0.66", ProbeOutcome.Answer, "nat")]
    [InlineData("10.0.0.66", ProbeOutcome.Refused, "nat")]
    [InlineData("10.0.0.67", ProbeOutcome.Answer, "joining")]
    public async Task It_is_told_whether_its_port_is_published_or_not(string asked, ProbeOutcome outcome, string code)
    {
        await using var node = await StaticNode.StartAsync(it => State(it, StaticNode.At(66).WithPort(7071), outcome));
        var findings = (await node.RunAsync(["doctor", .. asked.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--json"])).Json.GetProperty("findings");
        Assert.Equal([code], findings.EnumerateArray().Where(it => it.GetProperty("trouble").GetBoolean()).Select(it => it.GetProperty("code").GetString()));
    }

    [Theory]
    [InlineData(true, "nat")]
    [InlineData(false, "joining")]
    public async Task Its_answer_to_the_doctors_own_hello_tells_too(bool namesAnother, string code)
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            State(it, StaticNode.At(66), ProbeOutcome.Answer, RejectReason.Malformed);
            it.Desk.Probe = it.Desk.Probe with { NamesAnother = namesAnother };
        });
        Assert.Equal(code, (await node.RunAsync("doctor", "10.0.0.66", "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Fact]
    public async Task Status_blames_no_secret()
    {
        await using var node = await StaticNode.StartAsync(it => State(it, StaticNode.At(66), ProbeOutcome.Silence));
        node.Traffic.Now.DatagramsRejected = 11_000;
        Assert.Contains("the last one from 10.0.0.66:23123: NotAuthentic (for another address or boot, damaged or forged). See 'crux doctor 10.0.0.66:23123'.", (await node.RunAsync("status")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ProbeOutcome.Refused, "not-running")]
    [InlineData(ProbeOutcome.Silence, "silent")]
    public async Task A_member_that_spoke_to_the_boot_before_and_has_stopped_since_is_only_that(ProbeOutcome outcome, string code)
    {
        await using var node = await StaticNode.StartAsync(it => State(it, StaticNode.At(2), outcome));
        await DoctorTests.LoseNode2Async(node);
        Assert.Equal(code, (await node.RunAsync("doctor", "node2", "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    private static void State(StaticNode node, NetAddress from, ProbeOutcome outcome, RejectReason why = RejectReason.NotAuthentic)
    {
        node.Desk.Probe = new ProbeResult(outcome, outcome, null);
        node.Desk.Standing = StaticDesk.Crowded with { Foreigners = [], Unread = [new UnreadSource(from, 12, why, new Instant(0))] };
    }
}
