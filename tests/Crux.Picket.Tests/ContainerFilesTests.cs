using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>How long the files last that a container writes outside its volumes, with a real launcher.</summary>
public sealed class ContainerFilesTests
{
    /// <summary>Adds a row at each start, and crashes on request.</summary>
    private const string Database =
        "echo row >>/app/app.db; echo started; until rm /dev/shm/crash 2>/dev/null; do sleep 0.02; done; exit 3";

    public ContainerFilesTests() =>
        Assert.SkipUnless(IsIsolated && UserBlocks.AreAvailable, "Containers need the machine's root.");

    [Fact]
    public async Task They_last_through_crashes_and_reboots_until_the_instance_is_stopped()
    {
        await using var launcher = await LauncherLab.StartAsync();
        var lab = launcher.Node;
        var image = new TestImage(
            $"{lab.Flock.Folder}/image",
            "{}",
            [
                ["app/gone"],
            ]
        );
        var spec = Script("db", Database)
            .In(image)
            .WithFile("/etc/conf", "one\n")
            .WithVariable("KEY", "hunter2")
            .With(it => it.StopWithinMs = 1);
        await lab.Picket.StartAsync(spec, image.Files, Cancel);
        await lab.WhenAsync("db", InstancePhase.Serving);
        Assert.Equal("", await lab.ShellAsync("db", "sed -i s/one/edited/ /etc/conf; rm /app/gone"));

        await CrashAsync(lab);
        Assert.True(
            (await lab.WhenAsync("db", status => status is { Restarts: 1, Phase: InstancePhase.Serving })).HasOwnFiles
        );
        Assert.Equal("row row edited app.db", await lab.ShellAsync("db", "cat /app/app.db /etc/conf; ls /app"));
        // On a volatile mount fsync does nothing, so a power cut would tear the database.
        Assert.Equal("0!1", await lab.ShellAsync("db", "grep -c volatile /proc/mounts"));

        await RebootAsync(launcher, "db");
        await UntilAsync(async () => !await lab.StoresAsync("hunter2"), "the environment to be removed");
        // The mark that the kernel leaves in a layer of release 0.3.0.
        Directory.CreateDirectory($"{lab.FolderOf("db")}/scratch/layer/work/work/incompat/volatile");
        // Neither a start that fails nor a prune takes them.
        var tooHigh = new UlimitSpec
        {
            Resource = "nofile",
            Soft = 1,
            Hard = int.MaxValue,
        };
        await lab.RefusesAsync("set LimitNOFILE", spec.Clone().With(it => it.Ulimits.Add(tooHigh)));
        await lab.Picket.MeasureDiskAsync(prune: true, Cancel);
        await lab.RunAsync(spec);
        Assert.Equal("row row row", await lab.ShellAsync("db", "cat /app/app.db"));

        await lab.StopAsync("db");
        Assert.False(Directory.Exists($"{lab.FolderOf("db")}/scratch"));
    }

    [Fact]
    public async Task The_retries_of_a_job_see_them_and_a_container_that_wrote_nothing_has_none()
    {
        await using var lab = await StartAsync();
        var image = new TestImage($"{lab.Flock.Folder}/image", "{}", []);
        var job = Script("job", "echo x >>/tries; [ $(wc -l </tries) = 3 ]")
            .In(image)
            .With(it => it.Job = true)
            .With(it => it.Retries = 5);
        await lab.Picket.StartAsync(job, image.Files, Cancel);
        var ended = await lab.WhenAsync("job", status => status.Phase is InstancePhase.Exited or InstancePhase.Failed);
        Assert.Equal((InstancePhase.Exited, 2), (ended.Phase, ended.Restarts));

        var broken = Script("broken", "exit 3").In(image).WithFile("/etc/a/conf", "one").WithVolume(path: "/data");
        Assert.False((await lab.RunAsync(broken, InstancePhase.Backoff)).HasOwnFiles);
    }

    [Fact]
    public async Task On_a_full_disk_they_stay_and_the_container_starts_with_them_once_there_is_room()
    {
        await using var small = await SmallDiskLab.StartAsync("32m");
        var lab = small.Lab;
        var image = new TestImage(
            $"{lab.Flock.Folder}/image",
            "{}",
            [
                ["app/"],
            ]
        );
        await lab.Picket.StartAsync(Script("db", Database).In(image), image.Files, Cancel);
        await lab.WhenAsync("db", InstancePhase.Serving);

        small.Disk.Fill();
        await CrashAsync(lab);
        await lab.WhenAsync("db", status =>
            status.Restarts > 1 || status is { Restarts: 1, Phase: InstancePhase.Serving }
        );
        small.Disk.Free();

        await lab.WhenAsync("db", InstancePhase.Serving);
        Assert.StartsWith(
            "row row",
            await lab.ShellAsync("db", "echo more >/app/new && cat /app/app.db"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_failing_script_runs_once_and_what_ran_before_a_reboot_is_restarted()
    {
        await using var launcher = await LauncherLab.StartAsync();
        var lab = launcher.Node;
        InstanceSpec[] specs = [Script("script", "echo ran; exit 3"), Script("server", "mkdir up && exec sleep 600")];
        foreach (var spec in specs)
        {
            spec.Restart = RestartPolicy.OnFailure;
            spec.StartAttempts = 1;
        }
        Assert.Equal(0, (await lab.RunAsync(specs[0], InstancePhase.Failed)).Restarts);
        await lab.RunAsync(specs[1]);

        await RebootAsync(launcher, "server");

        Assert.Equal(0, (await lab.RunAsync(specs[0], InstancePhase.Failed)).Restarts);
        await lab.RunAsync(specs[1], InstancePhase.Backoff);
        Assert.Equal("ran\nran\n", await lab.LogAsync("script"));
    }

    [Fact]
    public async Task Like_Docker_they_outlast_the_stop_and_go_to_the_instance_that_continues_it()
    {
        await using var launcher = await LauncherLab.StartAsync();
        var lab = launcher.Node;
        var image = new TestImage(
            $"{lab.Flock.Folder}/image",
            "{}",
            [
                ["app/"],
            ]
        );
        var spec = Script("first", Database).In(image).With(it => it.StopWithinMs = 1);
        spec.Container = new() { LikeDocker = true };
        await lab.Picket.StartAsync(spec, image.Files, Cancel);
        await lab.WhenAsync("first", InstancePhase.Serving);
        await lab.StopAsync("first");
        await RebootAsync(launcher, "first");
        await lab.Picket.MeasureDiskAsync(prune: true, Cancel);

        var next = new InstanceSpec(spec) { Id = "second", Continues = "first" };
        var tooHigh = new UlimitSpec
        {
            Resource = "nofile",
            Soft = 1,
            Hard = int.MaxValue,
        };
        await lab.RefusesAsync("set LimitNOFILE", next.Clone().With(it => it.Ulimits.Add(tooHigh)));
        await lab.RunAsync(next);
        Assert.Equal("row row 0", await lab.ShellAsync("second", "cat /app/app.db; stat -c %u /app/app.db"));
        await lab.WhenAsync("first", status => !status.KeepsFiles);

        await lab.Picket.DiscardFilesAsync("second", Cancel);
        await lab.StopAsync("second");
        await lab.WhenAsync("second", status => status.KeepsFiles);
        await lab.Picket.DiscardFilesAsync("second", Cancel);
        await lab.WhenAsync("second", status => !status.KeepsFiles);
        Assert.False(Directory.Exists($"{lab.FolderOf("second")}/scratch"));
    }

    private static Task<string> CrashAsync(PicketLab lab) => lab.ShellAsync("db", "touch /dev/shm/crash");

    private static async Task RebootAsync(LauncherLab launcher, string id)
    {
        await launcher.KillLauncherAsync();
        LauncherHost.KillAll(launcher.Node.LauncherFolder);
        launcher.StartLauncher();
        await launcher.Node.WhenAsync(id, InstancePhase.Stopped);
    }
}
