using Crux.Contracts.Instances;
using Crux.Picket.Tests.Lab;
using Crux.Picket.Volumes;

namespace Crux.Picket.Tests;

public sealed class VolumeAccessTests
{
    private const string Owner = "job1.0";

    private static CancellationToken Cancel => PicketLab.Cancel;

    [Fact]
    public async Task A_program_reads_the_volume_as_its_root_and_reaches_nothing_else()
    {
        Assert.SkipUnless(PicketLab.IsIsolated, "Only root can confine a program.");
        await using var lab = await PicketLab.StartAsync();
        var outside = Path.Combine(lab.Context.Options.StateDirectory, "outside");
        await File.WriteAllTextAsync(outside, "not for volumes", Cancel);
        var script =
            "cd {{volume.data}}; echo row >file; chmod 0 file; ln -s " + outside + " link; ln -s /etc/passwd users";
        await lab.RunAsync(Specs.Once("a", script).WithVolume(), InstancePhase.Exited);
        var access = new VolumeAccess(lab.Picket);

        Assert.Equal(
            "row\n0:0\nhidden\n",
            await RunAsync(access, "cat data/file; stat -c %u:%g data/file; echo $WORD")
        );
        Assert.Equal(
            "",
            await RunAsync(access, "! cat data/link && ! cat data/users && ! touch data/new && ! touch /usr/new")
        );
        Assert.Equal(
            "lo\n",
            await RunAsync(access, "sed -n 's/^ *\\(.*\\):.*/\\1/p' /proc/net/dev | grep -x 'lo\\|eth.*'; test $$ = 1")
        );
        await PicketLab.UntilAsync(() => lab.Picket.Volumes is [{ Bytes: > 0 }], "The volume has no size.");
    }

    [Fact]
    public async Task A_seal_needs_a_stopped_instance_and_keeps_the_next_from_starting_also_after_a_restart_of_the_launcher()
    {
        await using var lab = await PicketLab.StartAsync();
        var access = new VolumeAccess(lab.Picket);
        await lab.RunAsync(Specs.Sleeper("a").WithVolume());
        await Assert.ThrowsAsync<InstanceRefusedException>(() => ChangeAsync(access, VolumeChangeKind.Seal, 7));
        await lab.StopAsync("a");
        await ChangeAsync(access, VolumeChangeKind.Seal, 7);
        await ChangeAsync(access, VolumeChangeKind.Unseal, 6);
        await ChangeAsync(access, VolumeChangeKind.Expire, 6);
        await lab.KillLauncherAsync();

        await lab.RefusesAsync("is moving", Specs.Sleeper("a").WithVolume());
        await ChangeAsync(access, VolumeChangeKind.Unseal, 7);
        await lab.RunAsync(Specs.Sleeper("b").WithVolume());
    }

    [Fact]
    public async Task Only_a_complete_copy_becomes_a_volume_and_it_replaces_only_a_sealed_one()
    {
        await using var lab = await PicketLab.StartAsync();
        var access = new VolumeAccess(lab.Picket);
        await lab.RunAsync(Specs.Sleeper("a").WithVolume());
        await lab.StopAsync("a");
        await ChangeAsync(access, VolumeChangeKind.Prepare, 7);
        await RunAsync(access, "echo arrived >data/file", incoming: 7);
        await Assert.ThrowsAsync<InstanceRefusedException>(() => ChangeAsync(access, VolumeChangeKind.Activate, 7));
        await ChangeAsync(access, VolumeChangeKind.Complete, 7);
        await Assert.ThrowsAsync<InstanceRefusedException>(() => RunAsync(access, "true", incoming: 7));
        await Assert.ThrowsAsync<InstanceRefusedException>(() => ChangeAsync(access, VolumeChangeKind.Activate, 7));

        await ChangeAsync(access, VolumeChangeKind.Seal, 5);
        await ChangeAsync(access, VolumeChangeKind.Activate, 7);
        Assert.Empty(access.Incoming);
        await lab.RunAsync(Specs.Once("b", "cat {{volume.data}}/file").WithVolume(), InstancePhase.Exited);
        Assert.Equal("arrived\n", await lab.LogAsync("b"));
    }

    private static Task ChangeAsync(VolumeAccess access, VolumeChangeKind kind, ulong id) =>
        access.ChangeAsync(
            new VolumeChange
            {
                Kind = kind,
                Owner = Owner,
                Id = id,
                Names = { "data" },
            },
            Cancel
        );

    private static async Task<string> RunAsync(VolumeAccess access, string script, ulong incoming = 0)
    {
        var run = new VolumeRun
        {
            Owner = Owner,
            Names = { "data" },
            Command = { "sh", "-c", script },
            Incoming = incoming,
        };
        run.Environment["WORD"] = "hidden";
        await using var process = await access.StartAsync(run, Cancel);
        using var reader = new StreamReader(process.Stream, leaveOpen: true);
        var output = await reader.ReadToEndAsync(Cancel);
        var end = await process.WaitAsync(Cancel);
        Assert.True(end.ExitCode == 0, end.Messages);
        return output;
    }
}
