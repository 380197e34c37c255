using Crux.Contracts.Instances;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>A real launcher says whether an instance has changed the files that it found.</summary>
public sealed class StorageChangeTests
{
    [Fact]
    public async Task Any_write_counts_also_at_the_stop_and_reading_or_setting_the_mode_of_the_folder_does_not()
    {
        await using var lab = await StartAsync();
        var data = $"{lab.LauncherFolder}/volumes/job1.0/data";
        await lab.RunAsync(
            InVolume("first", "mkdir -p base/1; echo rows >base/1/table; touch old"),
            InstancePhase.Exited
        );
        await lab.StopAsync("first");

        (string Script, StorageChange Change)[] cases =
        [
            ("chmod 700 .; cat base/1/table; find .; exit 3", StorageChange.None),
            ("printf R | dd of=base/1/table conv=notrunc; touch -d @5000 base/1/table; exit 3", StorageChange.Made),
            ("rm old; exit 3", StorageChange.Made),
        ];
        foreach (var (number, (script, change)) in cases.Index())
        {
            await lab.RunAsync(Watched($"case{number}", script), InstancePhase.Failed);
            Assert.Equal(change, await FindAsync($"case{number}", InstancePhase.Failed));
            await lab.StopAsync($"case{number}");
        }

        await lab.RunAsync(Watched("redis", "trap 'echo new >dump; exit' TERM; sleep 600 & wait"));
        Assert.Equal(StorageChange.None, await FindAsync("redis", InstancePhase.Serving));
        await lab.StopAsync("redis");
        Assert.Equal(StorageChange.Made, await FindAsync("redis", InstancePhase.Stopped));
        Assert.True(File.Exists($"{data}/dump"));

        async Task<StorageChange> FindAsync(string id, InstancePhase phase) =>
            (
                await lab.WhenAsync(id, it => it.Phase == phase && it.StorageChange != StorageChange.Unknown)
            ).StorageChange;
    }

    private static InstanceSpec InVolume(string id, string script) =>
        Once(id, $"cd {{{{volume.data}}}}; {script}").WithVolume();

    private static InstanceSpec Watched(string id, string script) =>
        InVolume(id, script).With(spec => spec.WatchedStorage.Add("job1.0.data"));
}
