using Crux.System.Tests.Lab;
using Crux.System.Tests.Overlay;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>A running flock of the last release is upgraded in each of the documented ways, and no instance's pid changes.</summary>
public sealed class UpgradeTests
{
    [Fact]
    [Trait("Length", "Long")]
    public async Task Node_by_node_and_with_either_release_leading_nothing_is_restarted_or_lost()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        using var programs = new TracedPrograms();
        var (old, today) = (Release.Old, Release.Today);
        await using var flock = await RunningFlock.CreateAsync(3);
        var mixed = new MixedFlock(flock);
        var state = new ReleasedState(flock, mixed, programs);
        await mixed.StartOldAsync();
        await state.WriteAsync();

        var lastOld = await mixed.LeaderAsync();
        foreach (var node in flock.Nodes.Where(node => node != lastOld))
            await mixed.UpgradeAsync(node);
        await WorkWhileMixedAsync("The last release leads two new deans", old, mixed, state);
        await WorkWhileMixedAsync("Today's release leads an old dean", today, mixed, state);
        await AssertOldNodeIsRefusedAsync(flock, mixed.Shell(today, lastOld), programs);
        await AssertOldNodeIsRefusedAsync(flock, mixed.Shell(today, mixed.NodesOf(today)[0]), programs);

        Figure.Note("== All nodes are upgraded");
        await mixed.UpgradeAsync(lastOld);
        await state.AssertIntactAsync(today);
        Assert.Equal(flock.Nodes.Count, mixed.LaunchersOf(today).Count);
        await mixed.Shell(today).UntilAsync("crux status 2>&1 | tr -s ' \\n' ' ' | grep 'crux restart blog-'");
        await CarryOnAsync(flock, mixed, programs, state, state.Project.ApplyAgainAsync);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task With_crux_update_fulcrum_nothing_is_restarted_or_lost_and_the_old_launchers_carry_on()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        using var programs = new TracedPrograms();
        var (old, today) = (Release.Old, Release.Today);
        await using var flock = await RunningFlock.CreateAsync(3);
        var mixed = new MixedFlock(flock);
        var state = new ReleasedState(flock, mixed, programs);
        await mixed.StartOldAsync();
        var shell = mixed.Shell(old);
        await shell.UntilAsync("crux lists");
        await Task.WhenAll(
            state.WriteAsync(),
            shell.RunAsync($"crux publish {Path.GetDirectoryName(today.Fulcrum)} --as fulcrum_1")
        );
        var launchers = mixed.LaunchersOf(old);

        await shell.RunAsync("crux update fulcrum --wait");

        await mixed.WhenSettledAsync();
        Assert.Equal(flock.Nodes, flock.Overlaid());
        await state.AssertIntactAsync(today);
        Assert.DoesNotContain("crux restart blog-", await mixed.Shell(today).RunAsync("crux status"));
        await CarryOnAsync(flock, mixed, programs, state, state.Project.AssertWaitsForLaunchersAsync);
        Assert.Equal(flock.Nodes.Count, launchers.Count);
        Assert.Equal(launchers, mixed.LaunchersOf(old));
    }

    /// <summary>Makes a release lead. Then the last release's CLI applies a list through a node of each release.</summary>
    private static async Task WorkWhileMixedAsync(string phase, Release leading, MixedFlock mixed, ReleasedState state)
    {
        Figure.Note($"== {phase}");
        await mixed.ElectAsync(leading);
        await Task.WhenAll(
            state.Ledgers.GrowAsync(mixed.Shell(Release.Old, mixed.NodesOf(Release.Old)[0])),
            state.Vaults.GrowAsync(mixed.Shell(Release.Old, mixed.NodesOf(Release.Today)[0]))
        );
        await state.AssertIntactAsync(Release.Old);
    }

    /// <summary>A node of the last release would take a list without today's checks.</summary>
    private static async Task AssertOldNodeIsRefusedAsync(
        RunningFlock flock,
        OperatorShell shell,
        TracedPrograms programs
    )
    {
        var list = flock.Write("vaults.khan", $"run other1 {{ exec \"{programs.Service}\" }}");
        Assert.Contains("too old", await shell.RunAsync($"crux apply {list}", expected: 5));
        Assert.Contains("run vault1", await shell.RunAsync("crux lists vaults"));
    }

    /// <summary>Goes on with what the last release has begun, and applies the same files again.</summary>
    private static async Task CarryOnAsync(
        RunningFlock flock,
        MixedFlock mixed,
        TracedPrograms programs,
        ReleasedState state,
        Func<Task> applyProject
    )
    {
        var today = mixed.Shell(Release.Today);
        await Task.WhenAll(
            FinishRolloutsAsync(today, programs),
            StartProcessesAsync(flock, today, programs, state),
            applyProject(),
            state.Ledgers.GrowAsync(today)
        );
        await state.WhenPsShowsAllAsync(today);
        state.AssertNotStartedAgain("migrate1_0");
        state.AssertNotStartedAgain("reverted1_2");
        foreach (var node in flock.Nodes)
            state.AssertNotStartedAgain($"ledger-{node.Name}_0");
    }

    private static async Task FinishRolloutsAsync(OperatorShell today, TracedPrograms programs)
    {
        var promoting = today.RunAsync("crux update promote canary1 --wait");
        // The last release has stored this way back.
        Assert.Contains("2 of 2 serve done1_1", await today.RunAsync("crux update revert done1 --wait"));
        Assert.Contains("3 of 3 serve canary1_2", await promoting);
        // The canary itself stays, so only two more have started.
        Assert.Equal(3, programs.ReadStarts().Count(start => start == "canary1_2"));
    }

    /// <summary>Starts processes with volumes and secrets, and in a horde.</summary>
    private static async Task StartProcessesAsync(
        RunningFlock flock,
        OperatorShell today,
        TracedPrograms programs,
        ReleasedState state
    )
    {
        // Only a new process shows that the stored secret and the volume's binding are still there.
        Assert.Contains(
            ReleasedState.VaultSecretAndData,
            await today.RunAsync(
                $"""
                crux restart vault1 --wait
                crux exec vault1 -- {ReleasedState.PrintSecretAndData}
                """
            )
        );
        Assert.Equal(2, programs.ReadStarts().Count(start => start == "vault1_0"));
        Assert.Contains(
            "new-secret new-data",
            await today.RunAsync(
                $"""
                echo new-secret | crux secret set safe1 password
                crux apply {flock.Write("safe.khan", ReleasedState.WithVolumeAndSecret("safe1", programs))} --wait
                echo new-data | crux exec -i safe1 -- sh -c 'cat >"$DATA/file"'
                crux exec safe1 -- {ReleasedState.PrintSecretAndData}
                """
            )
        );
        // The horde still has its quota of two instances.
        Assert.Contains("over-quota", await today.RunAsync($"crux plan {state.BankList(3)} --horde bank", expected: 1));
        Assert.Contains("2 of 2 serving", await today.RunAsync($"crux apply {state.BankList(2)} --horde bank --wait"));
    }
}
