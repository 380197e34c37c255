using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Keys;
using Crux.Node.Security;
using Crux.Operations;

namespace Crux.Cli.Tests;

public sealed class KeyTests
{
    private static readonly PendingNode Waiting = new(StaticNode.Id(77), "node77", NetAddress.V4(0x0A00_004D, 23123), new Instant(0), new Instant(TimeSpan.FromSeconds(90).Ticks));

    [Fact]
    public async Task The_keys_are_shown_by_number_and_age_and_never_themselves()
    {
        await using var node = await StaticNode.StartAsync();
        Assert.Equal("in use  generation 3, 1h 54m old, epoch 171\nsecret  tag 07a1\n", (await node.RunAsync("key", "show")).Out);
        node.Keys.Now = node.Keys.Now with { IsOutdated = true };
        Assert.Contains("due     new keys", (await node.RunAsync("key", "show")).Out, StringComparison.Ordinal);
        node.Keys.Now = node.Keys.Now with { Next = 4 };
        Assert.Contains("coming  generation 4: the leader counts who holds it", (await node.RunAsync("key", "show")).Out, StringComparison.Ordinal);
        node.Keys.Now = node.Keys.Now with { Next = 4, Holding = 2, Needed = 3, Missing = [NetAddress.V4(0x0A00_0003, 23123)] };
        Assert.Contains("coming  generation 4: 2 of 3 members hold it", (await node.RunAsync("key", "show")).Out, StringComparison.Ordinal);
        node.Keys.Now = new KeyReport { Refused = "The operator has not approved this node: run 'crux node approve X'." };
        var run = await node.RunAsync("key", "show");
        Assert.Contains("the flock file's secret", run.Out, StringComparison.Ordinal);
        Assert.Contains("! The operator has not approved", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rotation_is_ordered_with_the_operators_key_and_followed_to_its_end()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = it.Keys.Rotate);
        var run = await node.RunAsync("key", "rotate", "--operator-key", node.WriteKey(), "--exclude", "node2", "--exclude", StaticNode.Id(99).ToString());
        Assert.Equal(ExitCode.Ok, run.Code);
        Assert.Contains("generation 4", run.Out, StringComparison.Ordinal);
        var order = Assert.Single(node.Desk.Orders);
        Assert.Equal(OrderKind.RotateKeys, order.Kind);
        Assert.Equal([StaticNode.Id(2), StaticNode.Id(99)], OrderNodes.Read(order.Payload.Span));
    }

    [Fact]
    public async Task A_rotation_that_waits_for_somebody_says_for_whom_and_what_to_do()
    {
        await using var node = await StaticNode.StartAsync(it =>
            it.Desk.OnOrder = () => it.Keys.Now = it.Keys.Now with { Next = 4, Holding = 2, Needed = 3, Missing = [NetAddress.V4(0x0A00_0003, 23123)] });
        var key = node.WriteKey();
        var run = await node.WaitOutAsync(() => ["key", "rotate", "--operator-key", key]);
        Assert.Equal(ExitCode.No, run.Code);
        Assert.Contains("Generation 4: 2 of 3 members hold it.", run.Out, StringComparison.Ordinal);
        Assert.Contains("10.0.0.3:23123", run.Out, StringComparison.Ordinal);
        Assert.Contains("--exclude NODE", run.Out, StringComparison.Ordinal);
    }

    /// <summary>It ended with 0 and the keys that every member had held for as long as the rotation was stuck.</summary>
    [Fact]
    public async Task Keys_that_were_on_their_way_before_the_order_are_not_the_new_ones_that_it_asks_for()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { Next = 4 });
        var key = node.WriteKey();
        var stuck = await node.WaitOutAsync(() => ["key", "rotate", "--operator-key", key]);
        Assert.Equal(ExitCode.No, stuck.Code);
        Assert.Contains("! Generation 4 was made before this order", stuck.Out, StringComparison.Ordinal);

        node.Desk.Orders.Clear();
        node.Desk.OnOrder = node.Keys.Rotate;
        var run = await node.RunAsync("key", "rotate", "--operator-key", key, "--exclude", "node2", "--json");
        Assert.Equal((ExitCode.Ok, 5), (run.Code, run.Json.GetProperty("generation").GetInt32()));
        Assert.Equal([StaticNode.Id(2), StaticNode.Id(2)], node.Desk.Orders.SelectMany(order => OrderNodes.Read(order.Payload.Span)));
    }

    /// <summary>With two stuck, the doctor named them in turn for ever.</summary>
    [Theory, InlineData(1), InlineData(OrderNodes.MaxNodes + 5)]
    public async Task Exclusions_add_up_for_the_rotation_under_way_and_the_one_after_it(int before)
    {
        NodeId[] earlier = [.. Enumerable.Range(100, before).Select(StaticNode.Id)];
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { Next = 4, Excluded = [.. earlier] });
        node.Desk.OnOrder = () =>
        {
            if (OrderNodes.Read(node.Desk.Orders[^1].Payload.Span).Contains(earlier[^1]))
                node.Keys.Rotate();
        };
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("key", "rotate", "--operator-key", node.WriteKey(), "--exclude", "node2")).Code);
        Assert.Equal([StaticNode.Id(2), .. earlier, StaticNode.Id(2), .. earlier], node.Desk.Orders.SelectMany(order => OrderNodes.Read(order.Payload.Span)));
        Assert.Equal(2, node.Desk.Orders.Count(order => order.Kind == OrderKind.RotateKeys));
    }

    [Fact]
    public async Task Who_excludes_nobody_waits_for_all_again()
    {
        await using var node = await StaticNode.StartAsync(it => (it.Keys.Now, it.Desk.OnOrder) = (it.Keys.Now with { Next = 4, Excluded = [StaticNode.Id(2)] }, it.Keys.Rotate));
        await node.RunAsync("key", "rotate", "--operator-key", node.WriteKey());
        Assert.Equal([0, 0], node.Desk.Orders.Select(order => order.Payload.Length));
    }

    /// <summary>It said that the node is stopping.</summary>
    [Fact]
    public async Task Before_the_first_keys_a_new_secret_is_refused()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = new());
        using var folder = new TemporaryFolder();
        var run = await node.RunAsync("secret", "replace", "--out", folder.At("new.flock"), "--operator-key", node.WriteKey());
        Assert.Equal((ExitCode.Refused, false), (run.Code, File.Exists(folder.At("new.flock"))));
        Assert.StartsWith("crux: This node has no flock keys", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_operators_key_is_refused_before_anything_happens()
    {
        await using var node = await StaticNode.StartAsync();
        using var folder = new TemporaryFolder();
        using var other = OperatorKey.Create();
        other.Write(folder.At("other.operator"));
        var run = await node.RunAsync("secret", "replace", "--out", folder.At("new.flock"), "--operator-key", folder.At("other.operator"));
        Assert.Equal(ExitCode.Refused, run.Code);
        Assert.Empty(node.Desk.Orders);
        Assert.False(File.Exists(folder.At("new.flock")));
    }

    [Fact]
    public async Task A_replaced_secret_is_in_the_new_flock_file_and_nowhere_else()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = it.Keys.ReplaceSecret);
        using var folder = new TemporaryFolder();
        var key = node.WriteKey();
        var run = await node.RunAsync("secret", "replace", "--out", folder.At("new.flock"), "--operator-key", key);
        Assert.Equal(ExitCode.Ok, run.Code);
        var file = FlockFile.Read(folder.At("new.flock"));
        Assert.Equal(node.Keys.OfferedSecret, file.Secret.ToArray());
        Assert.Equal(node.Desk.Key.PublicKey, file.OperatorPublicKey.ToArray());
        var order = Assert.Single(node.Desk.Orders);
        Assert.Equal((OrderKind.ReplaceSecret, 98), (order.Kind, order.Payload.Length));
        Assert.DoesNotContain(Convert.ToBase64String(file.Secret.Span), run.Out + run.Error, StringComparison.Ordinal);
        var again = await node.RunAsync("secret", "replace", "--out", folder.At("new.flock"), "--operator-key", key);
        Assert.Contains("is not overwritten", again.Error, StringComparison.Ordinal);
        Assert.Single(node.Desk.Orders);
    }

    [Fact]
    public async Task New_keys_without_the_new_secret_are_not_taken_for_the_end_of_the_old_file()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = it.Keys.Rotate);
        using var folder = new TemporaryFolder();
        var run = await node.RunAsync("secret", "replace", "--out", folder.At("new.flock"), "--operator-key", node.WriteKey());
        Assert.Equal(ExitCode.No, run.Code);
        Assert.Contains("The old file may still let machines in", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(0, true)]
    public async Task Keys_of_a_leader_that_had_not_heard_the_order_do_not_close_the_flock_to_the_old_file(uint next, bool isOutdated)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = () => it.Keys.Now = it.Keys.Now with { Generation = 4, Next = next, IsOutdated = isOutdated });
        using var folder = new TemporaryFolder();
        var key = node.WriteKey();
        var run = await node.WaitOutAsync(() => ["secret", "replace", "--out", folder.At($"{Guid.NewGuid():N}.flock"), "--operator-key", key, "--json"]);
        Assert.Equal((ExitCode.No, false), (run.Code, run.Json.GetProperty("done").GetBoolean()));
        Assert.Contains("Not done yet", run.Json.GetProperty("warnings")[0].GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_names_no_node()
    {
        // After a restart a node knows no more of whom the operator shut out than the id.
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { ShutOut = [new(StaticNode.Id(99), 1790, true)] });
        var run = await node.RunAsync("node", "approve", "", "--operator-key", node.WriteKey());
        Assert.Equal(ExitCode.Usage, run.Code);
        Assert.Contains("is a variable not set?", run.Error, StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);
    }

    [Fact]
    public async Task Who_takes_a_members_id_for_its_name_puts_nobody_else_out()
    {
        var victim = StaticNode.Id(2).ToString();
        await using var node = await StaticNode.StartAsync(it => it.View.Start(view => view with { Members = [.. view.Members.Select(member => member.Id == StaticNode.Id(10) ? member with { Name = victim } : member)] }));
        var run = await node.RunAsync("node", "revoke", victim, "--operator-key", node.WriteKey());
        Assert.Equal(ExitCode.Refused, run.Code);
        Assert.Contains($"give the second by its own id, {StaticNode.Id(10)}", run.Error, StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "revoke", StaticNode.Id(10).ToString(), "--operator-key", node.KeyPath)).Code);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "revoke", "node2", "--operator-key", node.KeyPath)).Code);
    }

    [Theory]
    [InlineData("Order 8 was taken before.", null, false)]
    [InlineData(null, "/var/lib/crux/orders can't be written: no space.", true)]
    public async Task A_new_flock_file_goes_where_its_order_was_refused_and_stays_where_it_may_hold(string? refused, string? unwritten, bool stays)
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Problem, it.Desk.Unwritten) = (refused, unwritten));
        using var folder = new TemporaryFolder();
        var run = await node.RunAsync("secret", "replace", "--out", folder.At("new.flock"), "--operator-key", node.WriteKey());
        Assert.Equal(ExitCode.Refused, run.Code);
        Assert.Contains(refused ?? unwritten!, run.Error, StringComparison.Ordinal);
        Assert.Equal(stays, File.Exists(folder.At("new.flock")));
        Assert.Equal(stays, run.Error.Contains($"Keep {folder.At("new.flock")}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Nodes_that_wait_are_listed_and_let_in_by_name_address_or_id()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { NeedsApproval = true, Pending = [Waiting] });
        var key = node.WriteKey();
        var list = await node.RunAsync("node", "list");
        Assert.Contains("node77", list.Out, StringComparison.Ordinal);
        Assert.Contains("1m 30s", list.Out, StringComparison.Ordinal);
        foreach (var word in new[] { "node77", "10.0.0.77", "10.0.0.77:23123", StaticNode.Id(77).ToString() })
            Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "approve", word, "--operator-key", key)).Code);
        Assert.Equal(4, node.Desk.Orders.Count);
        Assert.All(node.Desk.Orders, order => Assert.Equal([StaticNode.Id(77)], OrderNodes.Read(order.Payload.Span)));
        Assert.Contains("No node is called 'node78'", (await node.RunAsync("node", "revoke", "node78", "--operator-key", key)).Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "admission", "approve", "--operator-key", key)).Code);
        Assert.Equal([1], node.Desk.Orders[^1].Payload.ToArray());
    }

    [Fact]
    public async Task Members_are_named_as_nodes_begin_to_be_approved_if_they_are_as_many_as_was_said()
    {
        await using var node = await StaticNode.StartAsync();
        var key = node.WriteKey();
        var wrong = await node.RunAsync("node", "admission", "approve", "--expect", "4", "--operator-key", key);
        Assert.Equal(ExitCode.Refused, wrong.Code);
        Assert.Contains("3 members are in view, not 4", wrong.Error.ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, (await node.RunAsync("node", "admission", "open", "--expect", "3", "--operator-key", key)).Code);
        Assert.Equal(ExitCode.Usage, (await node.RunAsync("node", "admission", "approve", "--expect", "625", "--operator-key", key)).Code);
        Assert.Empty(node.Desk.Orders);

        var run = await node.RunAsync("node", "admission", "approve", "--expect", "3", "--operator-key", key);
        Assert.Equal((ExitCode.Ok, ""), (run.Code, run.Error));
        Assert.Contains("The 3 present members stay", run.Out, StringComparison.Ordinal);
        Assert.Equal([OrderKind.Admission, OrderKind.Members], node.Desk.Orders.Select(order => order.Kind));
        Assert.Equal(MemberRoll.Write(node.Desk.Orders[0].Sequence, [StaticNode.Id(1), StaticNode.Id(2), StaticNode.Id(10)])[0], node.Desk.Orders[1].Payload.ToArray());
        node.Desk.Orders.ForEach(node.Audit.Note);
        Assert.Matches(@"root +members +node1 \(\w+\), node2 ", (await node.RunAsync("audit")).Out);
    }

    [Fact]
    public async Task Where_the_members_are_not_named_whoever_looks_or_revokes_is_told_what_that_means()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { NeedsApproval = true });
        var key = node.WriteKey();
        Assert.Contains("--expect N", (await node.RunAsync("node", "admission", "approve", "--operator-key", key)).Out, StringComparison.Ordinal);
        Assert.Contains("--expect N", (await node.RunAsync("node", "list")).Out, StringComparison.Ordinal);
        Assert.Contains("may have added other identities", (await node.RunAsync("node", "revoke", "node2", "--operator-key", key)).Out, StringComparison.Ordinal);
        node.Keys.Now = node.Keys.Now with { KnowsMembers = true };
        Assert.DoesNotContain("--expect N", (await node.RunAsync("node", "list")).Out, StringComparison.Ordinal);
        Assert.DoesNotContain("may have added other identities", (await node.RunAsync("node", "revoke", "node2", "--operator-key", key)).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_that_were_shut_out_are_listed_by_the_name_that_they_had_and_a_revoked_one_is_let_in_again_by_its_id_alone()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { ShutOut = [new(StaticNode.Id(2), 1795, true), new(StaticNode.Id(99), 1790, false)] });
        // It was in view until it was revoked.
        using var watch = await LiveRun.StartAsync(node, "watch");
        node.View.Change(view => view with { Members = [.. view.Members.Where(member => member.Id != StaticNode.Id(2))] });
        await watch.UntilAsync(lines => lines.Any(line => line.Contains("node2 (10.0.0.2:23123) left the view", StringComparison.Ordinal)));
        var list = (await node.RunAsync("node", "list")).Out;
        Assert.Matches($@"node2 +10\.0\.0\.2:23123 +revoked by order 1795 +{StaticNode.Id(2)}", list);
        Assert.Matches($@"- +- +denied by order 1790 +{StaticNode.Id(99)}", list);
        var byName = await node.RunAsync("node", "approve", "node2", "--operator-key", node.WriteKey());
        Assert.Equal(ExitCode.Refused, byName.Code);
        Assert.Contains($"give its id: {StaticNode.Id(2)}", byName.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "approve", StaticNode.Id(2).ToString(), "--operator-key", node.KeyPath)).Code);
        Assert.Equal([StaticNode.Id(2)], OrderNodes.Read(Assert.Single(node.Desk.Orders).Payload.Span));
        Assert.Contains("was node2, which the operator has revoked by order 1795", (await node.RunAsync("doctor", "10.0.0.2")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Whoever_denies_a_member_is_told_that_it_keeps_its_keys()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { Pending = [Waiting] });
        Assert.DoesNotContain("revoke", (await node.RunAsync("node", "deny", "node77", "--operator-key", node.WriteKey())).Out, StringComparison.Ordinal);
        Assert.Contains($"'crux node revoke {StaticNode.Id(2)}'", (await node.RunAsync("node", "deny", "node2", "--operator-key", node.KeyPath)).Out, StringComparison.Ordinal);
    }

    /// <summary>The lower id keeps the name, and was revoked without a word of the other.</summary>
    [Fact]
    public async Task A_name_that_two_members_say_means_neither()
    {
        var twin = StaticNode.Member(10, "") with { Name = NameTaken.Suffixed("node2", StaticNode.Id(10)) };
        await using var node = await StaticNode.StartAsync(it => it.View.Start(view => view with { Members = [.. view.Members[..2], twin] }));
        var run = await node.RunAsync("node", "revoke", "node2", "--operator-key", node.WriteKey());
        Assert.Contains($"{StaticNode.Id(2)} or {twin.Id}", run.Error, StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "revoke", twin.Name, "--operator-key", node.KeyPath)).Code);
    }

    [Fact]
    public async Task A_node_that_waited_and_was_denied_keeps_its_name()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { NeedsApproval = true, Pending = [Waiting] });
        var key = node.WriteKey();
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "deny", "node77", "--operator-key", key)).Code);
        node.Keys.Now = node.Keys.Now with { Pending = [], ShutOut = [new(StaticNode.Id(77), 1790, false)] };
        Assert.Contains("node77", (await node.RunAsync("node", "list")).Out, StringComparison.Ordinal);
        Assert.Contains("(shut-out)", (await node.RunAsync("doctor", "10.0.0.77")).Out, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "approve", "node77", "--operator-key", key)).Code);
    }

    [Fact]
    public async Task A_generation_that_nobody_has_counted_yet_is_not_said_to_be_held_by_none_of_none()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.OnOrder = () => it.Keys.Now = it.Keys.Now with { Next = 4 });
        var key = node.WriteKey();
        var run = await node.WaitOutAsync(() => ["key", "rotate", "--operator-key", key]);
        Assert.Contains("Generation 4 is made; the leader counts who holds it.", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_knows_that_it_was_revoked_says_so()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { IsOutdated = true, ShutOut = [new(StaticNode.Id(1), 1795, true)] });
        foreach (var word in new[] { "status", "doctor" })
        {
            var run = await node.RunAsync(word);
            Assert.Equal(ExitCode.No, run.Code);
            Assert.Contains("The operator has revoked this node, by order 1795", run.Out, StringComparison.Ordinal);
        }
        Assert.True((await node.RunAsync("status", "--json")).Json.GetProperty("outside").GetBoolean());
        var keys = (await node.RunAsync("key", "show")).Out;
        Assert.Contains("The operator has revoked this node", keys, StringComparison.Ordinal);
        Assert.DoesNotContain("new keys", keys, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Datagrams_of_a_node_that_was_revoked_are_unread_because_it_was()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.Keys.Now = it.Keys.Now with { ShutOut = [new(StaticNode.Id(2), 1795, true)] };
            it.Desk.Standing = it.Desk.Standing with { Unread = [new(StaticNode.At(2), 12, RejectReason.Malformed, new Instant(0)), new(StaticNode.At(7), 1, RejectReason.Malformed, new Instant(0))] };
        });
        using var watch = await LiveRun.StartAsync(node, "watch");
        node.View.Change(view => view with { Members = [.. view.Members.Where(member => member.Id != StaticNode.Id(2))] });
        await watch.UntilAsync(lines => lines.Any(line => line.Contains("node2 (10.0.0.2:23123) left the view", StringComparison.Ordinal)));

        var status = (await node.RunAsync("status")).Out;
        Assert.Contains("12 datagrams from 10.0.0.2:23123: Revoked,", status, StringComparison.Ordinal);
        Assert.Contains("1 datagram from 10.0.0.7:23123: Malformed (garbled, or a late or refused handshake),", status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Whoever_revokes_in_a_flock_without_keys_is_told_that_it_shuts_no_thief_out()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = new KeyReport());
        var key = node.WriteKey();
        foreach (var word in new[] { "revoke", "deny" })
            Assert.Contains("This flock has no keys of its own", (await node.RunAsync("node", word, "node2", "--operator-key", key)).Out, StringComparison.Ordinal);
        Assert.Contains("has no keys of its own", (await node.RunAsync("node", "admission", "approve", "--operator-key", key)).Out, StringComparison.Ordinal);
        node.Keys.Now = new KeyReport { Generation = 3 };
        var warned = (await node.RunAsync("node", "revoke", "node2", "--operator-key", key)).Out;
        Assert.DoesNotContain("no keys of its own", warned, StringComparison.Ordinal);
        Assert.Contains("until the key rotation", warned, StringComparison.Ordinal);
    }
}
