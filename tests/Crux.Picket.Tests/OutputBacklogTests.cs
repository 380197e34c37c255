using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;

namespace Crux.Picket.Tests;

public sealed class OutputBacklogTests : IDisposable
{
    private const int MiB = 1 << 20,
        SegmentMiB = 4;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("crux-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData(100_000, 0, 3 * 8 + 512)]
    [InlineData(100_000, 10, 3 * 8)]
    [InlineData(100_000, 40, 3 * 40)]
    [InlineData(700, 0, 3 * 8 + 68)]
    [InlineData(30, 0, 3 * 8)]
    public void Three_floods_keep_no_more_than_their_size_the_nodes_budget_and_the_free_space_allow(
        long freeMiB,
        long sizeMiB,
        long keptMiB
    )
    {
        var kept = Enumerable.Range(0, 3).ToDictionary(it => _root.CreateSubdirectory($"{it}").FullName, _ => 2L);
        var backlog = new OutputBacklog(_ => new DiskRoom(
            0,
            (freeMiB - (kept.Values.Sum() - 6) * SegmentMiB) * MiB,
            0
        ));

        for (var written = 0; written < 100; written++)
        {
            foreach (var folder in kept.Keys)
                kept[folder] = backlog.Grant(folder, kept[folder] + 1, new() { SizeBytes = sizeMiB * MiB });
        }

        Assert.Equal(keptMiB, kept.Values.Sum() * SegmentMiB);
    }

    [Fact]
    public void The_backlog_of_a_forgotten_instance_is_free_again()
    {
        var backlog = new OutputBacklog(_ => new DiskRoom(0, 400 * MiB, 0));
        var first = _root.CreateSubdirectory("first");
        Assert.Equal(12, backlog.Grant(first.FullName, 50, limits: null));

        first.Delete();

        Assert.Equal(12, backlog.Grant(_root.FullName, 50, limits: null));
    }

    [Fact]
    public async Task A_flood_that_is_not_archived_takes_no_more_of_the_disk_than_its_size()
    {
        await using var lab = await StartAsync();
        const string Flood =
            "until [ -e go ]; do sleep 0.1; done; head -c 40M /dev/zero; echo; echo end; exec sleep 600";
        await lab.RunAsync(Specs.Script("web", Flood).With(it => it.Logs = new LogLimits { SizeBytes = 12 * MiB }));
        await lab.Picket.NoteArchivedAsync("web", 0, Cancel);

        await lab.ShellAsync("web", "touch go");
        await UntilAsync(async () => await lab.LogAsync("web", lines: 1) == "end\n", "the flood");

        Assert.Equal(3, Directory.GetFiles(lab.FolderOf("web"), "log.*").Length);
    }
}
