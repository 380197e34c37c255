using Crux.Operations;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>Two machines had one address and took it from each other every second. Doctor and status said that all was well.</summary>
public sealed class SharedAddressTests
{
    [Fact]
    public async Task Two_that_take_turns_are_named_until_that_is_long_over()
    {
        await using var node = await StartAsync(7, 10, 7);
        const string Told = "node10 and node7 take turns at 10.0.0.10:23123, the last time 0 s ago";
        foreach (var command in new[] { "doctor", "doctor 10.0.0.10", "status" })
            Assert.Contains(Told, (await node.RunAsync(command.Split(' '))).Out, StringComparison.Ordinal);
        Assert.Equal(ExitCode.No, (await node.RunAsync("doctor")).Code);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("doctor", "node2")).Code);
        node.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("doctor")).Code);
    }

    [Theory]
    [InlineData(7, 10)]
    [InlineData(7, 8, 9, 11)]
    public async Task A_replacement_that_is_taken_back_is_no_trouble_and_nor_are_several(params int[] holders)
    {
        await using var node = await StartAsync(holders);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("doctor")).Code);
    }

    // Node 10's address goes to each of them, one after the other.
    private static async Task<StaticNode> StartAsync(params int[] holders)
    {
        var node = await StaticNode.StartAsync(it =>
            (it.Desk.Probe, it.Desk.Standing) = (new ProbeResult(ProbeOutcome.Answer, ProbeOutcome.Answer, null), FlockStanding.None with { Ranges = StaticDesk.Crowded.Ranges }));
        using var watch = await LiveRun.StartAsync(node, "watch");
        foreach (var holder in holders)
            node.View.Change(view => view with { Members = view.Members.SetItem(2, StaticNode.Member(holder, "") with { Address = StaticNode.At(10) }) });
        await watch.UntilAsync(lines => lines.Count(line => line.Contains("left the view", StringComparison.Ordinal)) == holders.Length);
        return node;
    }
}
