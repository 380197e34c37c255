using System.Text.RegularExpressions;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Services.Operator;
using Crux.Store;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests;

/// <summary>What an operator or a script learns before the next machine is switched off.</summary>
public sealed class QuorumTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Status_and_doctor_name_a_dead_voter_while_a_leader_is_still_elected()
    {
        var standing = StaticDesk.Unled(here: 2, gone: 1);
        await using var node = await StaticNode.StartAsync(it =>
            it.Desk.Standing = standing with { Election = standing.Election! with { UnledSince = null } }
        );

        Assert.Contains(
            "1 of 3 voters is gone (node3 at 10.0.0.3:23123): the loss of another ends the quorum",
            (await node.RunAsync("status", "--json")).Out,
            StringComparison.Ordinal
        );
        Assert.Contains("voter-missing", (await node.RunAsync("doctor", "--json")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_voter_that_the_view_still_lists_is_missed_if_it_does_not_answer()
    {
        await using var node = await StaticNode.StartAsync(it =>
            it.Desk.Standing = StaticDesk.Elected([StaticNode.Id(1), StaticNode.Id(2)])
        );
        Assert.DoesNotContain("voter-missing", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);

        node.Desk.AnswersPings = false;

        Assert.Contains(
            "1 of 2 voters does not answer",
            (await node.RunAsync("status", "--json")).Out,
            StringComparison.Ordinal
        );
        Assert.Contains("voter-missing", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_clean_or_safe_between_the_removal_of_a_voter_and_its_replacement()
    {
        var standing = StaticDesk.Elected([StaticNode.Id(1), StaticNode.Id(2)]);
        await using var node = await StaticNode.StartAsync(it =>
            it.Desk.Standing = standing with { Election = standing.Election! with { VotersWanted = 3 } }
        );

        foreach (
            var command in (string[][])
                [
                    ["status"],
                    ["doctor"],
                    ["node", "safe-to-stop", "node10"],
                ]
        )
            Assert.Contains(
                "only 2 of its 3 voters",
                (await node.RunAsync([.. command, "--json"])).Out,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task From_the_crash_of_a_voter_until_it_is_replaced_nothing_is_clean_or_safe()
    {
        await using var flock = new SystemsFlock(new SystemEntry("info", context => new GroupInfoSystem(context)));
        await flock.StartAsync(4);
        await UntilAsync(flock, "\"safe\":true");
        await Eventually.HoldsAsync(
            Limit,
            () => flock[1].View.Current.Voters.Length == 3 ? null : "three voters",
            TestContext.Current.CancellationToken
        );
        var view = flock[1].View.Current;
        var lost = view.Voters.First(id => id != view.Self && id != view.Leader);
        var (name, other) = ($"n{flock.NumberOf(lost)}", flock.NumberOf(lost) == 2 ? "n3" : "n2");

        await flock.CrashAsync(flock.NumberOf(lost));

        await Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                var runs = await Task.WhenAll(
                    RunAsync(flock, "status"),
                    RunAsync(flock, "doctor"),
                    RunAsync(flock, "node", "safe-to-stop", other)
                );
                // Read afterwards: the replacement may have come while the commands ran.
                if (
                    Regex.IsMatch(
                        (await RunAsync(flock, "leader")).Out,
                        $"\"voters\":\\[(\"(?!{name})n\\d\",?){{3}}\\]"
                    )
                )
                    return null;
                Assert.Contains(
                    "voter",
                    runs[0].Out[runs[0].Out.IndexOf("\"warnings\"", StringComparison.Ordinal)..],
                    StringComparison.Ordinal
                );
                Assert.Contains("voter-missing", runs[1].Out, StringComparison.Ordinal);
                Assert.Contains("\"safe\":false", runs[2].Out, StringComparison.Ordinal);
                return "the replacement";
            },
            TestContext.Current.CancellationToken
        );
        await UntilAsync(flock, "\"safe\":true", "node", "safe-to-stop", other);
    }

    [Fact]
    public async Task Without_an_elected_leader_status_fails_and_no_node_is_safe_to_stop()
    {
        await using var node = await StaticNode.StartAsync(it =>
            it.View.Start(view => view with { Grade = LeaderGrade.Provisional })
        );

        Assert.Equal(ExitCode.No, (await node.RunAsync("status")).Code);
        Assert.Equal(ExitCode.No, (await node.RunAsync("node", "safe-to-stop", "node10")).Code);
    }

    [Theory]
    [InlineData("node10", ProbeOutcome.Answer, new[] { 1, 2, 10 }, "It is safe to stop node10.")]
    [InlineData("node10", ProbeOutcome.Silence, new[] { 1, 2, 10 }, "No answer from node2")]
    [InlineData("node10", ProbeOutcome.Answer, new[] { 1, 7, 10 }, "1 of 3 voters would be left")]
    [InlineData("node2", ProbeOutcome.Answer, new[] { 1, 7, 10 }, "Not all of the 3 voters are there")]
    [InlineData("node2", ProbeOutcome.Answer, new[] { 1, 10 }, "It is safe to stop node2.")]
    [InlineData("node2", ProbeOutcome.Answer, new[] { 1, 2 }, "needs three nodes")]
    public async Task A_voter_is_safe_to_stop_if_a_majority_of_the_others_answers_now(
        string target,
        ProbeOutcome others,
        int[] voters,
        string words
    )
    {
        await using var node = await StaticNode.StartAsync(it =>
            (it.Desk.Standing, it.Desk.Probe) = (
                StaticDesk.Elected([.. voters.Select(StaticNode.Id)]),
                new(others, others, null)
            )
        );

        var run = await node.RunAsync("node", "safe-to-stop", target);

        Assert.Contains(words, run.Out, StringComparison.Ordinal);
        Assert.Equal(words.StartsWith("It is safe", StringComparison.Ordinal) ? ExitCode.Ok : ExitCode.No, run.Code);
    }

    [Fact]
    public async Task The_keepers_of_group_info_count_too()
    {
        await using var flock = new SystemsFlock(
            new SystemEntry("info", context => new GroupInfoSystem(context, new GroupInfoOptions()))
        );
        await flock.StartAsync(3);
        await flock.SealAsync();
        await UntilAsync(flock, "(\"role\":\"(leader|voter)\",\"state\":\"up\".*){3}", "info", "status");
        await UntilAsync(flock, "\"safe\":true");

        // A folder in the log's place makes every write of it fail, as on a full disk. The node still answers probes.
        var log = Directory
            .GetFiles(Path.Combine(flock.Folder, "n3"), "*.log", SearchOption.AllDirectories)
            .Single(path => Path.GetFileName(Path.GetDirectoryName(path)) == "info");
        File.Move(log, $"{log}.away");
        Directory.CreateDirectory(log);
        await UntilAsync(flock, "\"succeeded\":true", "info", "put", "a", "one");
        await UntilAsync(flock, "\"safe\":false.*1 of 3 store nodes.*n3 has a disk problem");
        await UntilAsync(flock, "info-keeper-unhealthy.*n3 has a disk problem", "doctor");
        await UntilAsync(
            flock,
            "\"name\":\"n3\"[^}]*\"state\":\"disk\"[^}]*\"problem\":\"has a disk problem",
            "info",
            "status"
        );
        Directory.Delete(log);
        File.Move($"{log}.away", log, overwrite: true);
        await UntilAsync(flock, "\"safe\":true");

        await flock.CrashAsync(3);

        Assert.Contains(
            "missing 1 of its 3 store nodes: n3",
            (await RunAsync(flock, "status")).Out,
            StringComparison.Ordinal
        );
        await UntilAsync(flock, "(?i)\"safe\":false.*(store nodes|the store is unavailable)");
    }

    private static Task<Transcript> RunAsync(SystemsFlock flock, params string[] command) =>
        Transcript.OfAsync(["--socket", flock[1].SocketPath, "--timeout", "30s", .. command, "--json"]);

    private static Task<TimeSpan> UntilAsync(SystemsFlock flock, string pattern) =>
        UntilAsync(flock, pattern, "node", "safe-to-stop", "n2");

    private static Task<TimeSpan> UntilAsync(SystemsFlock flock, string pattern, params string[] command) =>
        Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                var run = await RunAsync(flock, command);
                return Regex.IsMatch(run.Out, pattern) ? null : run.Out;
            },
            TestContext.Current.CancellationToken
        );
}
