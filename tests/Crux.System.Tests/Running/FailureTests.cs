using System.Diagnostics;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>Instances under failures, with the daemons' default timeouts. The kernel's list of processes is the witness, beside <c>crux ps</c>.</summary>
public sealed class FailureTests
{
    private const string Web = "/bin/sleep 7101",
        Ledger = "/bin/sleep 7102";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static string ListOf(int count) => $"run web1 x{count} {{ exec \"/bin/sleep\" \"7101\" }}\n";

    [Fact]
    public async Task Instances_survive_killed_daemons_a_leader_that_dies_in_mid_plan_and_a_power_cut()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["apply", flock.Write("shop.khan", ListOf(6)), "--wait"], _ => true);
        var pids = flock.Pids(Web);
        Assert.Equal(6, pids.Count);

        // The leader's daemon, and another node's launcher.
        var leader = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        flock.Asked = flock.Nodes.First(node => node != leader);
        using (
            var launcher = Process.GetProcessById(
                Assert.Single(flock.Pids(Programs.LauncherOf(Programs.Fulcrum), flock.Asked))
            )
        )
            launcher.Kill();
        leader.Process.Signal(LabSignal.Kill);
        await leader.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        RunningFlock.Start(leader);
        Assert.Equal(pids, (await flock.WhenServingAsync(6)).Select(it => it.Pid!.Value).Order());
        Assert.Equal(pids, flock.Pids(Web));

        // The leader's machine, just after a change was acknowledged.
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        leader = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        flock.Asked = flock.Nodes.First(node => node != leader);
        var elsewhere = pids.Except(flock.Pids(Web, leader)).ToList();
        await flock.CruxAsync("apply", flock.Write("shop.khan", ListOf(12)));
        await flock.PowerOffAsync(leader);
        var shown = await flock.WhenServingAsync(12, notOn: leader);
        Assert.Equal(shown.Select(it => it.Pid!.Value).Order(), flock.Pids(Web));
        Assert.Empty(elsewhere.Except(flock.Pids(Web)));

        // All machines. The first leader comes back too, with an old share on its disk.
        await flock.PowerOffAsync(flock.Nodes);
        Assert.Empty(flock.Pids(Web));
        foreach (var node in flock.Nodes)
            RunningFlock.Start(node);
        shown = await flock.WhenServingAsync(12);
        Assert.Equal(shown.Select(it => it.Pid!.Value).Order(), flock.Pids(Web));
    }

    [Fact]
    public async Task A_cut_off_node_keeps_its_share_but_not_an_exclusive_instance_and_the_count_is_right_after_healing()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var leader = flock.Asked = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        var list =
            ListOf(3)
            + $"run ledger1 where name != \"{leader.Name}\" {{\n  exec \"/bin/sleep\" \"7102\"\n  exclusive\n}}";
        await flock.UntilAsync(["apply", flock.Write("shop.khan", list), "--wait"], _ => true);
        var cut = flock.Nodes.Single(node => flock.Pids(Ledger, node).Count == 1);
        var (web, ledger) = (Assert.Single(flock.Pids(Web, cut)), Assert.Single(flock.Pids(Ledger)));

        await cut.Host.SetLinkAsync(false, Cancel);
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () =>
            {
                var running = flock.Pids(Ledger);
                Assert.True(running.Count <= 1, "The exclusive service runs twice.");
                return running is [var pid] && pid != ledger ? null : "The exclusive service has not moved.";
            },
            Cancel
        );
        await flock.WhenServingAsync(4, notOn: cut);
        Assert.Equal([web], flock.Pids(Web, cut));
        Assert.Equal(4, flock.Pids(Web).Count);

        await cut.Host.SetLinkAsync(true, Cancel);
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => flock.Pids(Web).Count == 3 ? null : "The surplus still runs.",
            Cancel
        );
        await flock.WhenServingAsync(4);
        Assert.Single(flock.Pids(Ledger));
    }
}
