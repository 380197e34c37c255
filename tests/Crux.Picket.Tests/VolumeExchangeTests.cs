using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Picket.Tests.Lab;
using Crux.Picket.Volumes;

namespace Crux.Picket.Tests;

public sealed class VolumeExchangeTests
{
    private const string Owner = "job1.0";

    // The renames of an exchange, in their order.
    private static readonly (string From, string To)[] Steps =
    [
        (Owner, $"{Owner}@replaced-v1"),
        ($".incoming/{Owner}@7", Owner),
    ];

    [Theory]
    [InlineData(0, "old\n")]
    [InlineData(1, "old\n")]
    [InlineData(2, "new\n")]
    public async Task After_a_crash_in_an_exchange_the_instance_has_the_old_data_or_the_new(int steps, string expected)
    {
        await using var lab = await PicketLab.StartAsync();
        var volumes = await PrepareAsync(lab);

        foreach (var (from, to) in Steps.Take(steps))
            Directory.Move(Path.Combine(volumes, from), Path.Combine(volumes, to));
        await lab.KillLauncherAsync();

        Assert.Equal(expected, await ReadAsync(lab));
        Assert.False(Directory.Exists(Path.Combine(volumes, Steps[0].To)));
    }

    [Fact]
    public async Task If_the_copy_can_not_take_their_place_the_old_volumes_stay()
    {
        await using var lab = await PicketLab.StartAsync();
        var incoming = Path.Combine(await PrepareAsync(lab), ".incoming");
        // No rename leads from one file system to another.
        var elsewhere = Directory.CreateDirectory($"/dev/shm/crux-{Path.GetRandomFileName()}/{Owner}@7");
        try
        {
            foreach (var file in Directory.GetFiles(Path.Combine(incoming, elsewhere.Name)))
                File.Copy(file, Path.Combine(elsewhere.FullName, Path.GetFileName(file)));
            Trash.Delete(incoming);
            Directory.CreateSymbolicLink(incoming, elsewhere.Parent!.FullName);

            await Assert.ThrowsAsync<InstanceRefusedException>(() => ChangeAsync(lab, VolumeChangeKind.Replace));

            Assert.Equal("old\n", await ReadAsync(lab));
        }
        finally
        {
            elsewhere.Parent!.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_committed_copy_outlasts_the_launcher_and_a_discard_and_no_instance_starts_until_it_is_in_place()
    {
        await using var lab = await PicketLab.StartAsync();
        await PrepareAsync(lab);

        await ChangeAsync(lab, VolumeChangeKind.Commit);
        await lab.KillLauncherAsync();
        await ChangeAsync(lab, VolumeChangeKind.Discard);

        Assert.Contains(
            "restore of job1.0 is not finished",
            (await Assert.ThrowsAsync<InstanceRefusedException>(() => ReadAsync(lab))).Message
        );
        var undo = new VolumeRun
        {
            Owner = Owner,
            Names = { "data" },
            SourceCopy = 7,
            Command = { "true" },
        };
        var volumes = new VolumeStore(LauncherSite.VolumesIn(lab.LauncherFolder));
        Assert.Contains(
            "at another step",
            Assert.Throws<InstanceRefusedException>(() => VolumePlaces.Of(undo, volumes)).Message
        );
        await ChangeAsync(lab, VolumeChangeKind.Replace);
        Assert.Equal("new\n", await ReadAsync(lab));
    }

    // Returns the folder of all volumes.
    private static async Task<string> PrepareAsync(PicketLab lab)
    {
        await lab.RunAsync(Specs.Once("a", "echo old >{{volume.data}}/file").WithVolume(), InstancePhase.Exited);
        await lab.StopAsync("a");
        await ChangeAsync(lab, VolumeChangeKind.Prepare);
        var volumes = LauncherSite.VolumesIn(lab.LauncherFolder);
        var file = Path.Combine(volumes, Steps[1].From, "data/file");
        await File.WriteAllTextAsync(file, "new\n", PicketLab.Cancel);
        File.SetUnixFileMode(file, Modes.Readable);
        await ChangeAsync(lab, VolumeChangeKind.Complete);
        return volumes;
    }

    private static async Task<string> ReadAsync(PicketLab lab)
    {
        await lab.RunAsync(Specs.Once("b", "cat {{volume.data}}/file").WithVolume(), InstancePhase.Exited);
        return await lab.LogAsync("b");
    }

    private static Task ChangeAsync(PicketLab lab, VolumeChangeKind kind) =>
        new VolumeAccess(lab.Picket).ChangeAsync(
            new VolumeChange
            {
                Kind = kind,
                Owner = Owner,
                Id = 7,
                Names = { "data" },
            },
            PicketLab.Cancel
        );
}
