using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Overlay;

/// <summary>Today's daemons beside those of release 0.1.0, which is built from the repository's history.</summary>
public sealed class MixedReleaseTests
{
    private const string Released = "21b707a9";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("Length", "Long")]
    public async Task A_flock_with_a_released_daemon_runs_lists_shows_versions_and_updates_its_newer_nodes()
    {
        await using var flock = await RunningFlock.CreateAsync(4);
        var (old, released) = (flock.Nodes[3], await BuildReleaseAsync(flock));
        old.Program = Path.Combine(released, "fulcrum");
        var newer = flock.Nodes.Take(3).ToList();
        newer.ForEach(RunningFlock.Start);
        await flock.Flock.WhenWholeAsync(newer, RunningFlock.Limit, Cancel);
        RunningFlock.Start(old);
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await flock.CruxAsync("flock", "seal", "--expect", "4");
        Assert.Equal(4, (await flock.RunInstancesAsync()).Count);
        await flock.CruxAsync("publish", released, "--as", "fulcrum_1");
        Assert.Contains("release 0.2.0 or later", await flock.CruxAsync(5, "update", "fulcrum", "--to", "fulcrum_1"));
        await flock.PublishThisBuildAsync("fulcrum_2");

        // Now the leader runs the release instead. It becomes the only voter as the others leave one by one, so it leads again after its restart.
        old.Program = Programs.Fulcrum;
        old = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        old.Program = Path.Combine(released, "fulcrum");
        newer = [.. flock.Nodes.Where(node => node != old)];
        flock.Asked = newer[0];
        foreach (var node in newer)
        {
            await StopAsync(node);
            await Eventually.HoldsAsync(RunningFlock.Limit, async () =>
                await old.StatusAsync() is { LeaderFenced: true } status && status.Voters.All(voter => flock.Nodes.Any(it => it.Name == voter && !it.Process.HasExited)) ? null : old.Process.Story, Cancel);
        }
        await StopAsync(old);
        RunningFlock.Start(old);
        newer.ForEach(RunningFlock.Start);
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        Assert.Same(old, await flock.Flock.LeaderAsync(flock.Asked, Cancel));
        var pids = flock.Pids(UpdateSteps.Sleep);
        await flock.UntilAsync(["update", "status", "fulcrum"], _ => true);
        Assert.Equal("unsupported", (await flock.JsonAsync(1, "update", "fulcrum", "--wait")).ByName("nodes", "state")[old.Name]);
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        var versions = (await flock.JsonAsync(0, "members")).ByName("members", "version");
        Assert.All(flock.Nodes, node => Assert.EndsWith(node == old ? "0.1.0" : "+fulcrum_2", versions[node.Name]));
        Assert.Equal(pids, flock.Pids(UpdateSteps.Sleep));

        await StopAsync(old);
        old.Program = Programs.Fulcrum;
        RunningFlock.Start(old);
        await flock.UntilAsync(["update", "status", "fulcrum"], status => status.Contains("is done: 4 of 4"));
        await flock.WhenServingAsync(4);
    }

    [Fact, Trait("Length", "Long")]
    public async Task A_released_daemon_refuses_the_key_of_a_horde_and_every_command_that_names_one()
    {
        await using var flock = await RunningFlock.CreateAsync(2);
        var old = flock.Nodes[1];
        old.Program = Path.Combine(await BuildReleaseAsync(flock), "fulcrum");
        RunningFlock.Start(flock.Asked);
        await flock.Flock.WhenWholeAsync([flock.Asked], RunningFlock.Limit, Cancel);
        RunningFlock.Start(old);
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await flock.CruxAsync("flock", "seal", "--expect", "2");
        await flock.UntilAsync(["lists"], _ => true);
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        await shell.RunAsync("crux horde create shop --nodes all; crux horde operator add ada --role admin --horde shop");
        var id = Convert.ToHexStringLower((await old.InsistAsync(node => node.StatusAsync(), Cancel)).Node.NodeId.Span);

        Assert.Contains("does not accept this operator key", await shell.RunAsync($"crux services --host {old.Host.Address} --node-id {id} --operator-key ada.operator", 5));
        Assert.Contains("version differs", await shell.RunAsync($"crux services --socket {old.Socket} --horde shop", 5));
    }

    private static async Task StopAsync(FulcrumHost node)
    {
        node.Process.Signal(LabSignal.Terminate);
        Assert.Equal(0, await node.Process.WaitForExitAsync(RunningFlock.Limit, Cancel));
    }

    // It needs the git history and the release's packages. The result is kept for later runs.
    private static async Task<string> BuildReleaseAsync(RunningFlock flock)
    {
        const string Script = """
            set -eo pipefail
            unset SSL_CERT_FILE SSL_CERT_DIR
            mkdir release && git -C "$1" archive "$2" | tar -x -C release
            . "$1/deploy/sdk.sh" && use_sdk && compile build release/src/Crux.Daemon --disable-build-servers
            rm -rf "$3.part" && mkdir -p "$3.part" && cp -r release/src/Crux.Daemon/bin/Release/net10.0/publish/. "$3.part" && mv "$3.part" "$3"
            """;
        var folder = Path.Combine(Programs.Root, "artifacts", "released", Released);
        if (Directory.Exists(folder))
            return folder;
        await using var build = LabProcess.Start(flock.Flock.Lab.Directory.FullName, "build", ["bash", "-c", Script, "build", Programs.Root, Released, folder]);
        Assert.True(await build.WaitForExitAsync(TimeSpan.FromMinutes(15), Cancel) == 0, build.Story);
        return folder;
    }
}
