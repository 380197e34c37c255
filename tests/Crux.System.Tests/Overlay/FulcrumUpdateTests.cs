using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Overlay;

/// <summary><c>crux update fulcrum</c> on real daemons, with the default timeouts.</summary>
public sealed class FulcrumUpdateTests
{
    private const string HandedOver = "Handing over to",
        Confirmed = "This node now runs";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("Length", "Long")]
    public async Task Unfit_builds_are_refused_a_crashing_one_halts_and_a_good_one_reaches_the_leader_last_with_no_instance_restarted()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var pids = await flock.RunInstancesAsync("run ledger1 {\n  exec \"/bin/sleep\" \"7301\"\n  exclusive\n}");

        Assert.Contains(
            "fulcrum_9 is not published",
            await flock.CruxAsync(5, "update", "fulcrum", "--to", "fulcrum_9")
        );
        await flock.PublishScriptAsync("fulcrum_1", "echo 'no such table' >&2; exit 7", version: "0.3.0");
        Assert.Contains("older than the running", await flock.CruxAsync(5, "update", "fulcrum"));
        await flock.CruxAsync("operator", "key", "alice");
        await flock.CruxAsync("operator", "add", "alice", "--role", "trust", "--key", "alice.operator.pub");
        var alice = flock.Asked.Crux("update", "fulcrum", "--operator-key", "alice.operator");
        Assert.Equal(5, await alice.WaitForExitAsync(RunningFlock.Limit, Cancel));
        Assert.Contains("needs the role root", alice.Error);
        Assert.Equal(
            0,
            await flock
                .Asked.Crux("publish", "fulcrum", "--as", "fulcrum_2", "--operator-key", "alice.operator")
                .WaitForExitAsync(RunningFlock.Limit, Cancel)
        );
        Assert.Contains("published by another operator", await flock.CruxAsync(5, "update", "fulcrum"));
        Assert.Equal(0, flock.Nodes.Sum(node => node.Count(HandedOver)));

        var halted = await flock.CruxAsync(1, "update", "fulcrum", "--to", "fulcrum_1", "--wait");
        Assert.Contains("went back to the installed fulcrum, because fulcrum_1 exited with code 7", halted);
        Assert.Contains("| no such table", halted);
        Assert.Equal(1, flock.Nodes.Sum(node => node.Count(HandedOver)));

        await flock.PublishThisBuildAsync("fulcrum_3");
        var leader = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        var update = flock.JsonAsync(0, "update", "fulcrum", "--wait");
        await Eventually.HoldsAsync(
            2 * RunningFlock.Limit,
            () =>
            {
                var begun = flock.Nodes.Where(node => node.Count($"{HandedOver} fulcrum_3") > 0).ToList();
                var confirmed = flock.Nodes.Sum(node => node.Count(Confirmed));
                Assert.True(begun.Count <= confirmed + 1, "Two nodes restart at once.");
                Assert.True(!begun.Contains(leader) || confirmed >= 2, "The leader is not the last.");
                return update.IsCompleted ? null : "The update runs.";
            },
            Cancel
        );
        Assert.True((await update).GetProperty("done").GetBoolean());
        Assert.Equal(flock.Nodes, flock.Overlaid());
        Assert.Equal(3, (await flock.CruxAsync("members")).AsSpan().Count("+fulcrum_3"));
        Assert.Equal(pids, flock.Pids(UpdateSteps.Sleep));
        Assert.Matches("fulcrum_3 +done.*\n.*fulcrum_1 +halted", await flock.CruxAsync("update", "history", "fulcrum"));
    }

    [Fact, Trait("Length", "Long")]
    public async Task A_hanging_build_is_given_up_and_a_revert_returns_to_the_last_good_one_with_no_instance_restarted()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var pids = await flock.RunInstancesAsync();
        await flock.PublishThisBuildAsync("fulcrum_1");
        await flock.CruxAsync("update", "fulcrum", "--wait");

        // It works on the first node, and hangs on the second.
        await flock.PublishScriptAsync(
            "fulcrum_2",
            $"mkdir first && exec '{Programs.Fulcrum}' \"$@\"\necho waiting for a lock; sleep 7302"
        );
        var halted = await flock.JsonAsync(1, "update", "fulcrum", "--wait");
        Assert.Contains(
            "went back to fulcrum_1, because fulcrum_2 did not start within 15 s",
            halted.GetProperty("reason").GetString()
        );
        Assert.Contains("waiting for a lock", halted.GetProperty("lastOutput").GetString());
        Assert.Equal(["done", "failed", "ready"], halted.ByName("nodes", "state").Values.Order());
        Assert.Empty(flock.Pids("sleep 7302"));

        Assert.Equal(
            "fulcrum_1",
            (await flock.JsonAsync(0, "update", "revert", "fulcrum", "--wait")).GetProperty("to").GetString()
        );
        Assert.Equal(flock.Nodes, flock.Overlaid());
        await flock.CruxAsync("update", "fulcrum", "--to", "image", "--wait");
        Assert.Empty(flock.Overlaid());
        Assert.Equal(pids, (await flock.WhenServingAsync(3)).Select(it => it.Pid!.Value).Order());
    }

    [Fact, Trait("Length", "Long")]
    public async Task The_next_leader_carries_on_and_a_dead_node_is_unknown_until_it_boots_from_its_old_image()
    {
        await using var flock = await RunningFlock.CreateAsync(5);
        await flock.StartAndSealAsync();
        await flock.PublishThisBuildAsync("fulcrum_1");
        var leader = flock.Asked = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        await flock.CruxAsync("update", "fulcrum");
        await flock.CruxAsync("update", "pause", "fulcrum");
        await flock.UntilAsync(["update", "status", "fulcrum", "--json"], status =>
            status.Contains("\"restarting\":null") && status.Contains("\"paused\"")
        );
        var before = flock.Nodes.Sum(node => node.Count(HandedOver));
        await flock.CruxAsync("update", "resume", "fulcrum");
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => flock.Nodes.Sum(node => node.Count(HandedOver)) > before ? null : "No node restarts.",
            Cancel
        );

        await flock.PowerOffAsync(leader);
        flock.Asked = flock.Nodes.First(node => node != leader);
        await flock.UntilAsync(["update", "status", "fulcrum"], status => status.Contains("4 of 5"));
        var ended = await flock.JsonAsync(1, "update", "status", "fulcrum", "--wait");
        Assert.Equal(
            ("incomplete", "unknown"),
            (ended.GetProperty("state").GetString(), ended.ByName("nodes", "state")[leader.Name])
        );

        Directory.Delete(leader.StateDirectory, recursive: true);
        RunningFlock.Start(leader);
        await flock.UntilAsync(["update", "status", "fulcrum"], status => status.Contains("is done: 5 of 5"));
        Assert.Equal(flock.Nodes, flock.Overlaid());

        await flock.RunInstancesAsync();
        Assert.Equal(5, flock.Pids(Programs.LauncherOf(Programs.Fulcrum)).Count);
    }
}
