using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Keys;
using Crux.Operations;
using Grpc.Core;

namespace Crux.Cli.Tests;

/// <summary>What an operator is told of an order whose answer did not come, or that the flock may not hear of.</summary>
public sealed class OrderTests
{
    private static readonly KeyReport Revoked = new() { Generation = 3, ShutOut = [new ShutOutNode(StaticNode.Id(1), 5, IsRevoked: true)] };

    [Theory]
    [InlineData("was put aside")]
    [InlineData("waits for approval")]
    [InlineData("has revoked this node")]
    public async Task A_node_that_is_kept_out_takes_no_order_and_says_why(string why)
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Standing, it.Keys.Now) = why switch
        {
            "was put aside" => (StaticDesk.Crowded with { Aside = why }, it.Keys.Now),
            "waits for approval" => (StaticDesk.Crowded, new KeyReport { Refused = why }),
            _ => (StaticDesk.Crowded, Revoked),
        });
        var key = node.WriteKey();
        foreach (var command in (string[][])[["key", "rotate"], ["node", "revoke", "node2"], ["trust", "allow", "web", "galumph2"]])
        {
            var run = await node.RunAsync([.. command, "--operator-key", key]);
            Assert.Equal(ExitCode.Refused, run.Code);
            Assert.Contains("run the command on a member", run.Error, StringComparison.Ordinal);
            Assert.Contains(why, run.Error, StringComparison.Ordinal);
        }
        Assert.Empty(node.Desk.Orders);
    }

    [Fact]
    public async Task Who_has_revoked_every_node_can_undo_it_on_one_of_them()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = Revoked);
        var run = await node.RunAsync("node", "approve", StaticNode.Id(1).ToString(), "--operator-key", node.WriteKey());
        Assert.Single(node.Desk.Orders);
        Assert.Equal(ExitCode.No, run.Code);
        Assert.Contains("if any member is left, run the command there too", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node", "revoke", "node2")]
    [InlineData("trust", "allow", "web", "galumph2")]
    public async Task An_order_to_a_node_that_was_evicted_is_taken_and_is_no_success(params string[] command)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with { Evicted = new SelfEvicted(TimeSpan.FromSeconds(30)).Text });
        var run = await node.RunAsync([.. command, "--operator-key", node.WriteKey(), "--json"]);
        Assert.Single(node.Desk.Orders);
        Assert.Equal(ExitCode.No, run.Code);
        Assert.Contains(run.Json.GetProperty("warnings").EnumerateArray(), warning => warning.GetString()!.StartsWith("The flock does not have this order yet", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, 0, ExitCode.No)]
    [InlineData(1, 2, ExitCode.No)]
    [InlineData(2, 1, ExitCode.Ok)]
    public async Task Without_a_leader_an_order_is_a_success_where_most_voters_are_here(int here, int gone, int code)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Unled(here, gone));
        var run = await node.RunAsync("node", "revoke", "node2", "--operator-key", node.WriteKey());
        Assert.Single(node.Desk.Orders);
        Assert.Equal(code, run.Code);
        Assert.Equal(code == ExitCode.No, run.Out.Contains("! Only a part of the flock may have this order", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rules_changed_where_no_majority_is_hold_there_under_the_next_number_and_are_not_said_to_be_everywhere()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded);
        var key = node.WriteKey();
        Assert.Contains("every member has it", (await node.RunAsync("trust", "allow", "web", "galumph2", "--operator-key", key)).Out, StringComparison.Ordinal);

        node.Desk.Standing = StaticDesk.Unled(here: 1, gone: 2) with { Sealing = StaticDesk.Crowded.Sealing };
        var run = await node.RunAsync("trust", "allow", "batch", "galumph2", "--operator-key", key);
        Assert.DoesNotContain("every member has it", run.Out, StringComparison.Ordinal);
        Assert.Contains("that change wins and this one is lost", run.Out, StringComparison.Ordinal);
        Assert.Equal(node.Desk.Orders[0].Sequence + 1, node.Desk.Orders[1].Sequence);
        Assert.Equal(2, (await node.RunAsync("trust", "rules", "--json")).Json.GetProperty("rules").GetArrayLength());
    }

    [Fact]
    public async Task The_secret_is_replaced_while_members_are_unreachable_only_where_that_is_meant()
    {
        using var folder = new TemporaryFolder();
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.View.Start(view => view with { Members = view.Members.SetItem(2, view.Members[2] with { Status = MemberStatus.Unreachable }) });
            it.Desk.OnOrder = it.Keys.ReplaceSecret;
        });
        string[] command = ["secret", "replace", "--out", folder.At("new.flock"), "--operator-key", node.WriteKey()];
        var asked = await node.RunAsync(command);
        Assert.Contains("1 member is unreachable", asked.Error, StringComparison.Ordinal);
        Assert.Equal((ExitCode.No, 0, false), (asked.Code, node.Desk.Orders.Count, File.Exists(folder.At("new.flock"))));

        Assert.Equal(ExitCode.Ok, (await node.RunAsync([.. command, "--yes"])).Code);
        Assert.Single(node.Desk.Orders);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable)]
    [InlineData(StatusCode.Internal)]
    [InlineData(StatusCode.Unknown)]
    public async Task An_order_that_was_under_way_when_the_node_died_is_said_to_hold_perhaps(StatusCode end)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = () => throw new RpcException(new Status(end, "The node died.")));
        var key = node.WriteKey();
        foreach (var command in (string[][])[["key", "rotate"], ["node", "revoke", "node2"], ["trust", "allow", "web", "galumph2"]])
        {
            var run = await node.RunAsync([.. command, "--operator-key", key]);
            Assert.Equal(ExitCode.Timeout, run.Code);
            Assert.Contains("was sent but not acknowledged, so it may be in effect. Check with 'crux audit'.", run.Error, StringComparison.Ordinal);
        }
    }

    /// <summary>It was said that nobody speaks as a node there, and no word of the order.</summary>
    [Theory]
    [InlineData(0, "stays in effect")]
    [InlineData(4, "For newer keys, give the command again")]
    public async Task An_order_that_was_taken_before_the_node_died_is_said_to_be_taken(uint next, string lesson)
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { Next = next });
        node.Desk.OnOrder = () => node.Keys.OnRead = () => throw new RpcException(new Status(StatusCode.Unavailable, "The node died."));
        var run = await node.RunAsync("key", "rotate", "--operator-key", node.WriteKey());
        Assert.Equal(ExitCode.Timeout, run.Code);
        Assert.Contains($"Order {Assert.Single(node.Desk.Orders).Sequence} was accepted", run.Error, StringComparison.Ordinal);
        Assert.Contains(lesson, run.Error, StringComparison.Ordinal);
    }

    /// <summary>New keys were promised where only the command that had just ended would have ordered them.</summary>
    [Theory]
    [InlineData(0, "The rotation continues")]
    [InlineData(4, "Generation 4 was made before this order")]
    public async Task Ctrl_C_while_keys_are_on_their_way_says_whether_new_ones_come_all_the_same(uint next, string lesson)
    {
        using var stop = new CancellationTokenSource();
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = () => it.Keys.OnRead = stop.Cancel);
        node.Keys.Now = node.Keys.Now with { Next = next };
        var run = await Transcript.OfAsync(["--socket", node.Socket, "key", "rotate", "--operator-key", node.WriteKey()], new Dictionary<string, string>(), stop: stop.Token);
        Assert.Equal(ExitCode.Interrupted, run.Code);
        Assert.Contains($"Order {Assert.Single(node.Desk.Orders).Sequence} was accepted. {lesson}", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ctrl_C_after_any_order_says_that_it_is_taken()
    {
        using var stop = new CancellationTokenSource();
        using var folder = new TemporaryFolder();
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = () => it.Keys.OnRead = stop.Cancel);
        node.Keys.Now = node.Keys.Now with { Next = 4 };
        var run = await Transcript.OfAsync(["--socket", node.Socket, "secret", "replace", "--out", folder.At("new.flock"), "--operator-key", node.WriteKey()], new Dictionary<string, string>(), stop: stop.Token);
        Assert.Equal(ExitCode.Interrupted, run.Code);
        Assert.Contains($"Order {Assert.Single(node.Desk.Orders).Sequence} was accepted", run.Error, StringComparison.Ordinal);
    }

    /// <summary>It had printed its success, and said no more.</summary>
    [Fact]
    public async Task Ctrl_C_before_the_members_are_named_says_so()
    {
        using var stop = new CancellationTokenSource();
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = () => it.Keys.OnRead = stop.Cancel);
        var run = await Transcript.OfAsync(["--socket", node.Socket, "node", "admission", "approve", "--expect", "3", "--operator-key", node.WriteKey()], new Dictionary<string, string>(), stop: stop.Token);
        Assert.Equal((ExitCode.Interrupted, OrderKind.Admission), (run.Code, Assert.Single(node.Desk.Orders).Kind));
        Assert.Contains("the members may no longer be named", run.Error, StringComparison.Ordinal);
    }
}
