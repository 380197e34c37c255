using System.Diagnostics;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Linux;
using Crux.Picket.Hosting;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What has ended does not fill the disk, and a full disk does not stop the launcher.</summary>
public sealed class DiskTests
{
    private const long GiB = 1L << 30;

    [Theory]
    [InlineData(0, 0, 600, 0)]
    [InlineData(100, 30, 600, 0)]
    [InlineData(128, 8, 64, 94)]
    [InlineData(100, 0, 0, 100)]
    public void Inodes_that_are_short_count_as_their_share_of_the_disk(int total, int free, long freeBytes, int percent)
    {
        var room = new DiskRoom(TotalBytes: 1_024, FreeBytes: 600, UsedBytes: 424).WithInodes(
            (ulong)total,
            (ulong)free
        );
        Assert.Equal((freeBytes, percent), (room.FreeBytes, room.InodePercent));
    }

    [Fact]
    public void The_inodes_of_a_file_system_are_those_that_stat_shows()
    {
        using var stat = Process.Start(
            new ProcessStartInfo("stat", "-f -c %c /dev") { RedirectStandardOutput = true }
        )!;
        var (total, free) = Libc.InodesOf("/dev");
        Assert.Equal(stat.StandardOutput.ReadToEnd().Trim(), $"{total}");
        Assert.InRange(free, total / 2, total);
    }

    [Theory]
    [InlineData(100, 50, "")]
    [InlineData(50, 25, "large")]
    [InlineData(100, 8, "large")]
    [InlineData(100, 5, "large image")]
    [InlineData(100, 3, "large image small log")]
    // Another program has filled it, and nothing here would change that.
    [InlineData(1_000, 20, "")]
    // It stays low, but it no longer is full.
    [InlineData(1_000, 0, "large")]
    public void Leftovers_go_when_they_take_too_much_or_when_that_frees_the_disk(
        long totalGiB,
        long freeGiB,
        string expected
    )
    {
        Leftover[] leftovers =
        [
            new(LeftoverKind.Record, "log", GiB),
            new(LeftoverKind.Files, "small", GiB / 2),
            new(LeftoverKind.Program, "image", 5 * GiB / 2),
            new(LeftoverKind.Files, "large", 4 * GiB),
        ];
        var chosen = LeftoverRules.Choose(leftovers, new(totalGiB * GiB, freeGiB * GiB, UsedBytes: 0));
        Assert.Equal(expected, string.Join(' ', chosen.Select(it => it.Name)));
    }

    [Fact]
    public async Task What_has_ended_is_bounded_measured_and_pruned_and_volumes_stay()
    {
        await using var small = await SmallDiskLab.StartAsync();
        var lab = small.Lab;
        string Work(string id) => Path.Combine(lab.FolderOf(id), "work");
        await RunWriterAsync(
            lab,
            Script("db", Writes("1M", "$DATA/rows")).WithVolume().WithVariable("DATA", "{{volume.data}}"),
            "db1_0"
        );
        await lab.StopAsync("db");
        await RunWriterAsync(lab, Script("web", Writes("2M", "blob")), "web1_0");
        // .NET can neither list nor delete a name that is not UTF-8.
        await RunWriterAsync(lab, Script("old", $"touch $(printf 'a\\377'); {Writes("1M", "blob")}"), "old1_0");
        await lab.StopAsync("old");
        await lab.RunAsync(
            Script("job", "echo result; head -c 1M /dev/zero >blob").With(it => it.Job = true),
            InstancePhase.Exited
        );
        await UntilAsync(
            () => !Directory.Exists(Work("old")) && !Directory.Exists(Work("job")),
            "the large folders to be removed"
        );
        Assert.Equal(("written\n", "result\n"), (await lab.LogAsync("old"), await lab.LogAsync("job")));

        await lab.RunAsync(Once("once", "true"), InstancePhase.Exited, lab.Pack(("data", new byte[300 << 10])));
        await lab.StopAsync("once");
        await File.WriteAllBytesAsync(Path.Combine(lab.LauncherFolder, "foreign"), new byte[3 << 19], Cancel);
        await UntilAsync(
            () => Directory.GetDirectories(Path.Combine(lab.LauncherFolder, "trash")).Length == 0,
            "the trash to be emptied"
        );
        var use = await lab.Picket.MeasureDiskAsync(prune: false, Cancel);
        Assert.Equal(
            "web1.0 (2.0 MiB), other programs (1.5 MiB), the volumes of db1.0 (1.0 MiB)",
            DiskText.Largest(use)
        );
        Assert.Equal(300 << 10, use.Users.Single(user => user.Kind == DiskUserKind.UnusedPrograms).Bytes);

        var pruned = await lab.Picket.MeasureDiskAsync(prune: true, Cancel);
        Assert.InRange(pruned.FreedBytes, 300 << 10, 400 << 10);
        Assert.True(pruned.FreeBytes >= use.FreeBytes + (300 << 10));
        await UntilAsync(
            async () => (await lab.ListAsync()).Select(it => it.Id).SequenceEqual(["job", "web"]),
            "only these two to be left"
        );
        Assert.True(File.Exists(Path.Combine(Work("web"), "blob")));
        Assert.True(File.Exists(Path.Combine(Assert.Single(lab.Picket.Volumes).Path, "rows")));
    }

    [Fact]
    public async Task On_a_full_disk_instances_restart_stop_and_outlive_the_launcher_and_a_reboot()
    {
        await using var small = await SmallDiskLab.StartAsync();
        var lab = small.Lab;
        var web = Script("web", $"[ -e blob ] && exec sleep 600; {Writes("1M", "blob")}");
        var first = await RunWriterAsync(lab, web, "web1_0");
        await RunWriterAsync(lab, Script("other", Writes("1", "blob")), "other1_0");
        var job = await lab.RunAsync(Sleeper("job").With(it => it.Job = true));
        small.Disk.Fill();

        Libc.Kill(first.Pid, Libc.SigKill);
        Libc.Kill(job.Pid, Libc.SigKill);
        var second = await lab.WhenAsync("web", status => status is { Restarts: 1, Phase: InstancePhase.Serving });
        await lab.WhenAsync("job", InstancePhase.Failed);
        await lab.Flock.CrashAsync(1);
        await lab.KillLauncherAsync();
        await lab.Flock.StartNodeAsync(1);
        Assert.Equal(second.Pid, (await lab.WhenAsync("web", InstancePhase.Serving)).Pid);
        await lab.StopAsync("other");

        await lab.Flock.CrashAsync(1);
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        await lab.Flock.StartNodeAsync(1);
        Assert.Equal(InstancePhase.Failed, (await lab.ListAsync()).Single(it => it.Id == "job").Phase);
        Assert.Equal("written\n", await lab.LogAsync("other"));
        // The node has yet to start it again, so it has not ended.
        await lab.Picket.MeasureDiskAsync(prune: true, Cancel);
        Assert.Equal(1 << 20, new FileInfo(Path.Combine(lab.FolderOf("web"), "work", "blob")).Length);
        await File.WriteAllBytesAsync(
            Path.Combine(lab.LauncherFolder, "foreign"),
            new byte[lab.Picket.ReadDisk().FreeBytes],
            Cancel
        );
        Assert.NotEqual(0, (await lab.RunAsync(web)).Pid);
    }

    private static string Writes(string size, string path) =>
        $"head -c {size} /dev/zero >{path}; echo written; exec sleep 600";

    private static async Task<InstanceStatus> RunWriterAsync(PicketLab lab, InstanceSpec spec, string instance)
    {
        var status = await lab.RunAsync(spec.With(it => it.Instance = instance), InstancePhase.Starting);
        await UntilAsync(async () => await lab.LogAsync(spec.Id) == "written\n", $"{spec.Id} to write");
        return status;
    }
}
