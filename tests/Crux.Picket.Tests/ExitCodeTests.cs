using Crux.Contracts.Instances;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>A job's result survives the launcher that started it.</summary>
public sealed class ExitCodeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Jobs_that_end_while_no_launcher_runs_keep_their_results(bool mayTrace)
    {
        await using var lab = await LauncherLab.StartAsync(
            mayTrace || !IsIsolated ? [] : ["setpriv", "--bounding-set=-sys_ptrace", "--"]
        );
        (string Id, string End)[] jobs =
        [
            ("good", "exit 0"),
            ("bad", "exit 3"),
            ("killed", "kill -9 $$"),
            ("lost", "exit 4"),
        ];
        foreach (var (id, end) in jobs)
            await lab.Node.RunAsync(Job(id, end), InstancePhase.Starting);
        var keepers = jobs.Select(job => lab.StateOf(job.Id).KeeperPid).ToList();

        await lab.KillLauncherAsync();
        Libc.Kill(Assert.Single(keepers[^1..], pid => pid > 1), Libc.SigKill);
        foreach (var (id, _) in jobs)
            await EndAsync(lab, id);
        lab.StartLauncher();

        Assert.Equal("exit code 0", (await lab.Node.WhenAsync("good", InstancePhase.Exited)).LastExit);
        Assert.Equal("exit code 3", (await lab.Node.WhenAsync("bad", InstancePhase.Failed)).LastExit);
        Assert.Equal(
            "killed by signal 9 (SIGKILL)",
            (await lab.Node.WhenAsync("killed", InstancePhase.Failed)).LastExit
        );
        // It is known only where the machine's init is slow to reap.
        Assert.Matches("exit code (4|unknown)$", (await lab.Node.WhenAsync("lost", InstancePhase.Failed)).LastExit);
        Assert.Equal("", await lab.Node.LogAsync("killed"));
        await UntilAsync(() => !keepers.Exists(IsAlive), "the keepers to exit");
    }

    [Fact]
    public async Task A_service_that_always_restarts_has_no_keeper_and_a_stopped_job_leaves_none()
    {
        await using var lab = await LauncherLab.StartAsync();
        await lab.Node.RunAsync(Sleeper("service"), InstancePhase.Starting);
        await lab.Node.RunAsync(Job("job", "exit 0"), InstancePhase.Starting);
        var keeper = lab.StateOf("job").KeeperPid;
        Assert.Equal((0, true), (lab.StateOf("service").KeeperPid, IsAlive(keeper)));

        await lab.Node.StopAsync("job");
        await UntilAsync(() => ProcessStat.Of(keeper) is null, "the keeper to be reaped");
    }

    private static InstanceSpec Job(string id, string end) =>
        Script(id, $"until [ -e quit ]; do sleep 0.05; done; {end}").With(it => it.Job = true);

    private static async Task EndAsync(LauncherLab lab, string id)
    {
        await File.WriteAllTextAsync(Path.Combine(lab.Node.FolderOf(id), "work", "quit"), "", Cancel);
        await UntilAsync(() => !IsAlive(lab.StateOf(id).Pid), "the job to exit");
    }
}
