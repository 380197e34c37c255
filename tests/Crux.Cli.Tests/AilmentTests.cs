using Crux.Machines.Flock;
using Crux.Machines.Flock.Detection;
using Crux.Operations;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>A node may be a member and far from well.</summary>
public sealed class AilmentTests
{
    private static readonly Instant Now = new(TimeSpan.TicksPerHour);

    [Theory]
    [InlineData(false, 1, 20, "stalls", "This node stalled for 20.0 s, until 4 s ago.")]
    [InlineData(false, 3, 0.6, "stalls", "This node stalled 3 times within two minutes, for up to 0.6 s, the last time 4 s ago.")]
    [InlineData(true, 7, 0.9, "stalls", "This node stalled 7 times within two minutes, for up to 0.9 s, the last time 4 s ago. As a result it takes longer to detect failed members.")]
    [InlineData(true, 0, 0, "lags", "This node can't keep up with its flock, and takes longer to detect failed members.")]
    public async Task Lack_of_processor_time_is_told_by_status_and_doctor(bool lags, int stalls, double seconds, string code, string what)
    {
        await using var node = await StartAsync(Stalled(stalls, seconds) with { Lags = lags, Doubted = 30 });

        Assert.Equal([$"{what} See 'crux doctor'."], await AilmentsAsync(node));
        Assert.Contains((code, true, what), await FindingsAsync(node));
        Assert.Contains((code, true, what), await FindingsAsync(node, "node1"));
        Assert.Equal(ExitCode.No, (await node.RunAsync("doctor")).Code);
    }

    [Fact]
    public async Task A_busy_moment_and_a_few_lost_datagrams_are_no_trouble()
    {
        await using var node = await StartAsync(Stalled(2, 1.4) with { BeatsLost = 0.09, Doubted = 9 }, Line(2, 100, 95, 91), Line(10, 6, null, 2));

        Assert.Empty(await AilmentsAsync(node));
        Assert.Equal([("members", false, "3 members are in the view."), ("lines", false, "93 of 106 probes to node10, node2 were answered.")], await FindingsAsync(node));
    }

    [Theory]
    [InlineData(0.27, 0, "Of the recent heartbeats that members sent this node, 27 % did not arrive.")]
    [InlineData(0, 41, "Members suspected this node 41 times within a minute: its datagrams don't reach them, or theirs don't reach it.")]
    public async Task Loss_that_is_over_is_a_warning_which_the_doctor_explains(double beatsLost, int doubted, string what)
    {
        await using var node = await StartAsync(FlockCondition.Well with { BeatsLost = beatsLost, Doubted = doubted }, Line(2, 100, 100, 100));

        Assert.Equal([$"{what} See 'crux doctor'."], await AilmentsAsync(node));
        Assert.Equal(("beats-lost", false, what), (await FindingsAsync(node))[^1]);
    }

    [Fact]
    public async Task An_outage_of_a_link_is_no_warning_and_the_doctor_tells_what_it_costs()
    {
        var line = Line(2, 100, 100, 100);
        await using var node = await StartAsync(FlockCondition.Well with { Outage = new(line.Member, Now - TimeSpan.FromSeconds(42)) }, line);

        Assert.Empty(await AilmentsAsync(node));
        Assert.Equal(
            ("outage", false, "42 s ago, replies from node2 were lost for a moment while others arrived. For 10 minutes from then this node probes for longer before it considers a member failed."),
            (await FindingsAsync(node))[^1]);
    }

    [Theory]
    [InlineData(100, 70, 70, "Of 100 probes to node2, 30 were lost on the way there; of its 70 answers, 0 were lost on the way back.")]
    [InlineData(100, 100, 90, "Of 100 probes to node2, 0 were lost on the way there; of its 100 answers, 10 were lost on the way back.")]
    [InlineData(90, null, 54, "Of 90 probes to node2, 54 were answered.")]
    [InlineData(300, null, 1, "Of 300 probes to node2, 1 were answered.")]
    public async Task One_bad_line_is_laid_at_that_members_door(int probes, int? arrived, int answered, string what)
    {
        await using var node = await StartAsync(FlockCondition.Well with { BeatsLost = 0.2 }, Line(2, probes, arrived, answered), Line(10, 100, 100, 100));

        Assert.Equal([("loss", true, what), ("members", false, "3 members are in the view.")], await FindingsAsync(node));
        Assert.Equal(("loss", true, what), (await FindingsAsync(node, "node2"))[0]);
        Assert.Equal(["member", "lines"], (await FindingsAsync(node, "node10")).Select(finding => finding.Code));
    }

    [Fact]
    public async Task Where_all_lines_are_bad_it_is_this_machines()
    {
        await using var node = await StartAsync(FlockCondition.Well, Line(2, 300, null, 1), Line(10, 110, 10, 10));

        Assert.Equal(
            ("loss", true, "Datagrams are lost between this node and each of the 2 members that it probed. Of 110 probes to node10, 100 were lost on the way there; of its 10 answers, 0 were lost on the way back."),
            Assert.Single(await FindingsAsync(node), finding => finding.IsTrouble));
    }

    [Fact]
    public async Task A_member_that_answers_nothing_at_all_is_not_said_to_lose_datagrams()
    {
        await using var node = await StartAsync(FlockCondition.Well, Line(2, 300, null, 0));
        node.Desk.Probe = new(ProbeOutcome.Silence, ProbeOutcome.Silence, null);

        Assert.Equal("no-tcp", Assert.Single(await FindingsAsync(node, "node2")).Code);
    }

    [Theory]
    [InlineData(Untested.MemberRunsLate, "it reports that it is lagging")]
    [InlineData(Untested.SelfRunsLate, "this node is lagging")]
    [InlineData(Untested.TooMany, "too many other links are being tested from here")]
    public async Task A_line_that_was_not_tested_is_not_called_sound(Untested why, string told)
    {
        await using var node = await StartAsync(FlockCondition.Well, LineReport.Without(StaticNode.At(2), why), LineReport.Without(StaticNode.At(10), Untested.NoMember));
        var finding = ("not-tested", false, $"Loss to node2 was not measured: {told}.");

        Assert.Equal([finding], (await FindingsAsync(node, "node2")).Skip(1));
        Assert.Equal([finding], (await FindingsAsync(node)).Skip(1));
        Assert.Contains("\n? Loss to node2", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
        Assert.Equal("member", Assert.Single(await FindingsAsync(node, "node10")).Code);
    }

    private static FlockCondition Stalled(int count, double seconds) =>
        FlockCondition.Well with { Stalls = [.. Enumerable.Range(0, count).Reverse().Select(back => new Stall(Now - TimeSpan.FromSeconds(4 + (3 * back)), TimeSpan.FromSeconds(seconds)))] };

    private static LineReport Line(int node, int probes, int? arrived, int answered) => new(StaticNode.At(node), probes, arrived, answered);

    private static Task<StaticNode> StartAsync(FlockCondition condition, params LineReport[] lines) => StaticNode.StartAsync(it =>
        (it.Desk.Standing, it.Desk.Lines, it.Desk.Probe) = (FlockStanding.None with { Condition = condition, ReadAt = Now, Ranges = StaticDesk.Crowded.Ranges }, lines, new(ProbeOutcome.Answer, ProbeOutcome.Answer, null)));

    private static async Task<List<string>> AilmentsAsync(StaticNode node) =>
        [.. (await node.RunAsync("status", "--json")).Json.GetProperty("warnings").EnumerateArray().Select(warning => warning.GetString()!).Where(warning => warning.EndsWith("'crux doctor'.", StringComparison.Ordinal))];

    private static async Task<List<(string Code, bool IsTrouble, string What)>> FindingsAsync(StaticNode node, params string[] about) =>
    [
        .. (await node.RunAsync(["doctor", .. about, "--json"])).Json.GetProperty("findings").EnumerateArray()
            .Select(finding => (finding.GetProperty("code").GetString()!, finding.GetProperty("trouble").GetBoolean(), finding.GetProperty("what").GetString()!)),
    ];
}
