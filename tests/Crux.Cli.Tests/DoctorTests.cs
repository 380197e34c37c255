using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Keys;
using Crux.Operations;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

public sealed class DoctorTests
{
    private const string Missing = "10.0.0.66";

    private static readonly CloneSeen Copied = new(StaticNode.Id(10), "node10", StaticNode.At(10), NetAddress.V4(0x0a000063, 23123));

    [Theory]
    [InlineData("10.0.0.1", ProbeOutcome.Answer, ProbeOutcome.Answer, "self")]
    [InlineData("10.0.0.2", ProbeOutcome.Answer, ProbeOutcome.Answer, "member")]
    [InlineData("node2", ProbeOutcome.Silence, ProbeOutcome.Answer, "member")]
    [InlineData("node2", ProbeOutcome.Silence, ProbeOutcome.Silence, "no-tcp")]
    [InlineData(Missing, ProbeOutcome.Answer, ProbeOutcome.Answer, "joining")]
    [InlineData("10.9.0.1", ProbeOutcome.Answer, ProbeOutcome.Answer, "out-of-range")]
    [InlineData("10.9.0.2:4000", ProbeOutcome.Answer, ProbeOutcome.Answer, "joining")]
    [InlineData("10.0.0.66:999", ProbeOutcome.Answer, ProbeOutcome.Answer, "wrong-port")]
    [InlineData(Missing, ProbeOutcome.Refused, ProbeOutcome.Refused, "not-running")]
    [InlineData(Missing, ProbeOutcome.NoWay, ProbeOutcome.NoWay, "no-machine")]
    [InlineData(Missing, ProbeOutcome.Forbidden, ProbeOutcome.Answer, "own-firewall")]
    [InlineData(Missing, ProbeOutcome.Rejected, ProbeOutcome.NoWay, "firewall")]
    [InlineData(Missing, ProbeOutcome.Silence, ProbeOutcome.Answer, "firewall")]
    [InlineData(Missing, ProbeOutcome.Silence, ProbeOutcome.Refused, "firewall")]
    [InlineData(Missing, ProbeOutcome.Silence, ProbeOutcome.NoWay, "no-machine")]
    [InlineData(Missing, ProbeOutcome.Silence, ProbeOutcome.Silence, "silent")]
    [InlineData(Missing, ProbeOutcome.Unreadable, ProbeOutcome.Answer, "wrong-secret")]
    [InlineData("10.0.0.7", ProbeOutcome.Silence, ProbeOutcome.Answer, "wrong-secret")]
    [InlineData("10.0.0.7:24000", ProbeOutcome.Silence, ProbeOutcome.Refused, "wrong-port")]
    [InlineData("10.0.0.9", ProbeOutcome.Silence, ProbeOutcome.Answer, "wrong-name")]
    public async Task Each_sign_has_its_name(string address, ProbeOutcome udp, ProbeOutcome tcp, string code)
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Probe, it.Desk.Standing) = (new ProbeResult(udp, tcp, null), StaticDesk.Crowded));
        var finding = Assert.Single((await node.RunAsync("doctor", address, "--json")).Json.GetProperty("findings").EnumerateArray());
        Assert.Equal(code, finding.GetProperty("code").GetString());
        Assert.Equal(finding.GetProperty("trouble").GetBoolean(), finding.GetProperty("remedy").GetString()!.Length > 0);
    }

    [Theory]
    [InlineData("10.0.0.2", ProbeOutcome.Answer, "returning")]
    [InlineData("node2", ProbeOutcome.Answer, "returning")]
    [InlineData("node2", ProbeOutcome.Refused, "not-running")]
    [InlineData(Missing, ProbeOutcome.Answer, "joining")]
    public async Task Who_has_left_is_known_by_its_address_and_its_name(string asked, ProbeOutcome udp, string code)
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Probe, it.Desk.Standing) = (new ProbeResult(udp, udp, null), StaticDesk.Crowded));
        await LoseNode2Async(node);
        Assert.Equal(code, (await node.RunAsync("doctor", asked, "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Theory]
    [InlineData("", ProbeOutcome.Silence, "unreachable")]
    [InlineData("node2", ProbeOutcome.Silence, "unreachable")]
    [InlineData("node2", ProbeOutcome.Answer, "unreachable")]
    [InlineData("node2", ProbeOutcome.Refused, "not-running")]
    public async Task An_unreachable_member_is_trouble_and_no_partition_where_its_machine_answers(string asked, ProbeOutcome outcome, string code)
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.View.Start(view => view with { Members = view.Members.SetItem(1, view.Members[1] with { Status = MemberStatus.Unreachable }) });
            (it.Desk.Probe, it.Desk.Standing) = (new ProbeResult(outcome, outcome, null), FlockStanding.None with { Ranges = StaticDesk.Crowded.Ranges });
        });
        var run = await node.RunAsync(["doctor", .. asked.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--json"]);
        Assert.Equal((ExitCode.No, code), (run.Code, Assert.Single(run.Json.GetProperty("findings").EnumerateArray()).GetProperty("code").GetString()));
    }

    [Fact]
    public async Task Each_thing_that_holds_by_a_former_operator_is_told_with_its_own_remedy()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = FlockStanding.None with { Disowned = new(11, 12, [StaticNode.Id(2), StaticNode.Id(3)]) });
        var remedies = (await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray()
            .Where(finding => finding.GetProperty("code").GetString() == "former-operator").Select(finding => finding.GetProperty("remedy").GetString());
        Assert.Collection(remedies,
            remedy => Assert.Contains("crux trust rules", remedy, StringComparison.Ordinal),
            remedy => Assert.Contains("crux node admission", remedy, StringComparison.Ordinal),
            remedy => Assert.Contains($"crux node approve {StaticNode.Id(2)}", remedy, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Who_was_replaced_at_its_address_is_not_said_to_be_well_for_its_successor()
    {
        await using var node = await StaticNode.StartAsync();
        await LoseNode2Async(node, StaticNode.Member(20, "") with { Address = StaticNode.At(2) });
        Assert.Equal(ExitCode.Usage, (await node.RunAsync("doctor", "node2")).Code);
    }

    [Fact]
    public async Task A_node_that_is_out_itself_does_not_blame_those_whom_it_evicted_meanwhile()
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Probe, it.Desk.Standing) = (
            new ProbeResult(ProbeOutcome.Answer, ProbeOutcome.Answer, null), StaticDesk.Crowded with { Evicted = new SelfEvicted(TimeSpan.FromSeconds(30)).Text }));
        await LoseNode2Async(node);
        Assert.Equal("evicted", (await node.RunAsync("doctor", "node2", "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Theory]
    [InlineData("lab", "prod", "wrong-bloc")]
    [InlineData("main", "test", "wrong-name")]
    [InlineData("main", "prod", "foreign-flock")]
    public async Task A_stranger_that_names_itself_is_named(string bloc, string flock, string code)
    {
        var at = NetAddress.V4(0x0a000042, 23123);
        await using var node = await StaticNode.StartAsync(it => it.Desk.Probe = new ProbeResult(ProbeOutcome.Foreign, ProbeOutcome.Answer, new ForeignSighting(bloc, flock, 0x77, at)));
        var run = await node.RunAsync("doctor", "10.0.0.66", "--json");
        Assert.Equal(ExitCode.No, run.Code);
        Assert.Equal(code, run.Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Theory, InlineData(true, "foreign-flock"), InlineData(false, "wrong-secret")]
    public async Task Beside_a_foreign_flock_another_secret_is_told_from_one_more_of_its_nodes(bool isNamed, string code)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with { Unread = [StaticDesk.Crowded.Unread[0] with { IsNamed = isNamed }] });
        Assert.Contains($"({code})", (await node.RunAsync("doctor", "10.0.0.7")).Out, StringComparison.Ordinal);
        Assert.Equal(!isNamed, (await node.RunAsync("doctor")).Out.Contains("wrong-secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_node_alone_is_told_what_it_can_not_read_and_where_it_looks()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.View.Start(view => view with { Members = StaticNode.Alone });
            it.Desk.Standing = StaticDesk.Crowded with { Foreigners = [], Clones = [new(Copied, Instant.Zero)] };
        });
        var codes = (await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray().Select(finding => finding.GetProperty("code").GetString());
        Assert.Equal(["cloned-identity", "wrong-secret", "alone"], codes);
    }

    [Fact]
    public async Task A_node_that_has_lost_all_others_is_sent_to_its_cable_and_not_to_its_flock_file()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.View.Start(view => view with { Members = view.Members[..2], Leader = view.Self });
            it.Desk.Standing = FlockStanding.None with { Ranges = StaticDesk.Crowded.Ranges };
        });
        await LoseNode2Async(node);
        var finding = Assert.Single((await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray());
        Assert.Equal("alone", finding.GetProperty("code").GetString());
        Assert.Contains("cable", finding.GetProperty("remedy").GetString(), StringComparison.Ordinal);
        Assert.Contains("or it is cut off from them. See 'crux doctor node2'.", (await node.RunAsync("status")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData]
    [InlineData("newcomer")]
    public async Task A_member_tells_who_waits_to_be_let_in(params string[] asked)
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = new KeyReport { Pending = [new PendingNode(StaticNode.Id(66), "newcomer", StaticNode.At(66), default, default)] });
        var finding = (await node.RunAsync(["doctor", .. asked, "--json"])).Json.GetProperty("findings")[0];
        Assert.Equal("approval-pending", finding.GetProperty("code").GetString());
        Assert.Contains("10.0.0.66", finding.GetProperty("what").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node2")]
    [InlineData("10.0.0.2")]
    public async Task Who_waits_does_not_draw_a_question_to_itself_by_its_name(string name)
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = new KeyReport { Pending = [new PendingNode(StaticNode.Id(66), name, StaticNode.At(66), default, default)] });
        node.Desk.Probe = new ProbeResult(ProbeOutcome.Answer, ProbeOutcome.Answer, null);
        Assert.Equal("member", (await node.RunAsync("doctor", name, "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Theory, InlineData("doctor"), InlineData($"doctor {Missing}")]
    public async Task A_flock_that_waits_for_the_one_to_take_it_in_says_why_nobody_joins(string command)
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Probe, it.Desk.Standing) =
            (new(ProbeOutcome.Answer, ProbeOutcome.Answer, null), StaticDesk.Crowded with { Sealing = new SealStatus(0, 0, "", AbsorbedInto: 0x77) }));
        Assert.Equal("released", (await node.RunAsync([.. command.Split(' '), "--json"])).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Fact]
    public async Task A_range_of_the_own_address_alone_is_none()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = FlockStanding.None with { Ranges = [AddressRange.Around(StaticNode.At(1), 32)] });
        Assert.Contains("no-range", (await node.RunAsync("doctor", "--json")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_flock_that_was_absorbed_is_foreign_no_more()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with
        {
            Unread = [],
            Foreigners = [new ForeignSighting("main", "prod", 0x0bad, StaticNode.At(2)), new ForeignSighting("main", "prod", 0x5ea1, NetAddress.V4(0x0a000009, 23123))],
        });
        var finding = Assert.Single((await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray());
        Assert.Equal("members", finding.GetProperty("code").GetString());
        Assert.DoesNotContain("!", (await node.RunAsync("status")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_member_said_before_both_had_the_keys_is_no_sign_of_another_secret()
    {
        await using var node = await StaticNode.StartAsync(it =>
            it.Desk.Standing = StaticDesk.Crowded with { Foreigners = [], Unread = [new UnreadSource(StaticNode.At(2), 12, RejectReason.NotAuthentic, new Instant(0))] });
        node.Traffic.Now.DatagramsRejected = 11_000;
        var finding = Assert.Single((await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray());
        Assert.Equal("members", finding.GetProperty("code").GetString());
        Assert.DoesNotContain("could not be read", (await node.RunAsync("status")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0x0bad, "foreign-flock")]
    [InlineData(0, "not-taken")]
    public async Task Who_has_the_secret_and_is_not_taken_is_not_said_to_have_another(int uuid, string code)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with
        {
            Foreigners = [new ForeignSighting("main", "prod", (Id128)(ulong)uuid, NetAddress.V4(0x0a000009, 23123))],
            Unread = [new UnreadSource(NetAddress.V4(0x0a000008, 23123), 1, RejectReason.Malformed, new Instant(0))],
        });
        Assert.Equal(code, (await node.RunAsync("doctor", "10.0.0.8", "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Fact]
    public async Task A_node_that_sees_enough_voters_and_no_leader_does_not_trust_its_own_list_of_them()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Unled(here: 4, gone: 1) with { Ranges = StaticDesk.Crowded.Ranges });
        var finding = (await node.RunAsync("doctor", "--json")).Json.GetProperty("findings")[0];
        Assert.Equal("no-election", finding.GetProperty("code").GetString());
        Assert.StartsWith("Run 'crux doctor' on each of the voters that 'crux leader' lists", finding.GetProperty("remedy").GetString(), StringComparison.Ordinal);
        Assert.Contains("node4", (await node.RunAsync("leader")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_kept_out_is_told_why_and_neither_to_wait_nor_to_give_up_voters()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.Keys.Now = new KeyReport { Refused = "The operator has shut this node out. Run 'crux node approve X' on a member.", IsDenied = true };
            it.Desk.Standing = StaticDesk.Unled(here: 0, gone: 0) with { Ranges = StaticDesk.Crowded.Ranges, Evicted = new SelfEvicted(TimeSpan.FromSeconds(3)).Text };
        });
        var finding = Assert.Single((await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray());
        Assert.Equal("shut-out", finding.GetProperty("code").GetString());
        Assert.DoesNotContain("refound", (await node.RunAsync("status")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_was_evicted_is_told_what_lets_it_in_again_and_nothing_of_leaders_or_voters()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.View.Start(view => view with { Leader = null });
            it.Desk.Standing = StaticDesk.Unled(here: 0, gone: 0) with { Ranges = StaticDesk.Crowded.Ranges, Evicted = new SelfEvicted(TimeSpan.FromSeconds(3)).Text };
        });
        var finding = Assert.Single((await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray());
        Assert.Equal("evicted", finding.GetProperty("code").GetString());
        var status = await node.RunAsync("status");
        Assert.Equal(ExitCode.No, status.Code);
        Assert.Contains("! The flock evicted this node", status.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("no leader", status.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("refound", status.Out, StringComparison.Ordinal);
        Assert.Contains("does not see who leads it", (await node.RunAsync("leader")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_revoked_node_does_not_pass_its_memory_of_the_members_off_as_the_flock()
    {
        await using var node = await StaticNode.StartAsync(it => it.Keys.Now = it.Keys.Now with { ShutOut = [new(StaticNode.Id(1), 1790, true)] });
        var members = (await node.RunAsync("members")).Out;
        Assert.Contains("! The operator has revoked this node", members, StringComparison.Ordinal);
        Assert.DoesNotContain("leader", members, StringComparison.Ordinal);
    }

    /// <summary>A newcomer with a replaced flock file had met only a revoked node, and was told to refound the flock.</summary>
    [Fact]
    public async Task A_node_that_never_met_a_voter_is_told_that_they_may_run_before_it_is_told_to_give_them_up()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Unled(here: 0, gone: 0) with { Ranges = StaticDesk.Crowded.Ranges });
        var finding = (await node.RunAsync("doctor", "--json")).Json.GetProperty("findings")[0];
        Assert.Equal("no-voters", finding.GetProperty("code").GetString());
        Assert.Matches("flock file has been replaced.*crux flock refound", finding.GetProperty("remedy").GetString());
    }

    [Fact]
    public async Task A_firewall_of_ones_own_that_lets_nothing_in_is_not_taken_for_a_moments_wait()
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.Traffic.Now.DatagramsReceived = it.Traffic.Now.DatagramsRejected = 0;
            (it.Desk.Probe, it.Desk.Standing) = (new ProbeResult(ProbeOutcome.Answer, ProbeOutcome.Answer, null), StaticDesk.Crowded with { Unread = [] });
        });
        Assert.Equal("own-firewall", (await node.RunAsync("doctor", Missing, "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Fact]
    public async Task A_disk_that_takes_nothing_is_told_of()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = FlockStanding.None with { NotWritten = ["/var/lib/crux/keys can't be written: no space."] });
        Assert.Contains("(not-written)", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
        Assert.Contains("! /var/lib/crux/keys can't be written: no space. See 'crux doctor'.", (await node.RunAsync("status")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, null, "(rules-missing)", "services that start here refuse all calls")]
    [InlineData(false, "no space.", "(not-written)", "not saved on this node's disk: no space.")]
    public async Task Rules_that_a_node_or_its_disk_lacks_are_told_of(bool isMissing, string? notKept, string code, string warning)
    {
        await using var node = await StaticNode.StartAsync();
        node.Trust!.Board.Show(new(null, isMissing, notKept));
        Assert.Contains(code, (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
        Assert.Contains(warning, (await node.RunAsync("status")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unread_datagrams_of_long_ago_are_no_sign()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with { Foreigners = [], ReadAt = new Instant(TimeSpan.TicksPerHour) });
        var finding = Assert.Single((await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray());
        Assert.Equal("members", finding.GetProperty("code").GetString());
    }

    [Fact]
    public async Task Where_no_node_answers_the_command_says_so_itself()
    {
        using var folder = new TemporaryFolder();
        var run = await Transcript.OfAsync("--socket", folder.At("none.sock"), "doctor", "10.0.0.2", "--json");
        Assert.Equal(ExitCode.Unreachable, run.Code);
        Assert.Equal("no-node", run.Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Fact]
    public async Task An_address_that_is_none_is_refused()
    {
        await using var node = await StaticNode.StartAsync();
        var run = await node.RunAsync("doctor", "node7");
        Assert.Equal(ExitCode.Usage, run.Code);
        Assert.Contains("is neither an address nor a name", run.Error, StringComparison.Ordinal);
        Assert.Contains("a flock can't mix the two", (await node.RunAsync("doctor", "fe80::1")).Error, StringComparison.Ordinal);
    }

    internal static async Task LoseNode2Async(StaticNode node, params Member[] newcomers)
    {
        using var watch = await LiveRun.StartAsync(node, "watch");
        node.View.Change(view => view with { Members = [.. view.Members.Where(member => member.Id != StaticNode.Id(2)), .. newcomers] });
        await watch.UntilAsync(lines => lines.Any(line => line.Contains("node2 (10.0.0.2:23123) left the view", StringComparison.Ordinal)));
    }
}
