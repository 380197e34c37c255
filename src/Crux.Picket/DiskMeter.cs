using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;

namespace Crux.Picket;

/// <summary>Finds what uses the launcher's disk: it asks the launcher, and adds the node's own files.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DiskMeter(LauncherLink launcher, string flockDirectory)
{
    public async Task<DiskUse> MeasureAsync(bool prune, CancellationToken cancellationToken)
    {
        var use = new DiskUse();
        try
        {
            // A launcher that has run here may have left unpacked programs, although it has no instance.
            if (Directory.Exists(LauncherSite.InstancesIn(launcher.Folder)))
                launcher.Demand();
            if (launcher.IsNeeded)
                use = (await launcher.AskAsync(new Request { Disk = new() { Prune = prune } }, cancellationToken)).Disk;
            var own = Task.Factory.StartNew(
                MeasureOwn,
                cancellationToken,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
            use.Users.AddRange(await own.WaitAsync(cancellationToken));
        }
        catch (Exception problem) when (problem is IOException || (problem is InstanceRefusedException && !prune))
        {
            use.Problem = problem.Message;
        }
        var room = DiskRoom.Of(launcher.Folder);
        (use.Folder, use.TotalBytes, use.FreeBytes) = (launcher.Folder, room.TotalBytes, room.FreeBytes);
        use.InodePercent = room.InodePercent;
        if (use.Problem.Length == 0)
            use.Users.Add(
                new DiskUser { Name = "other programs", Bytes = room.UsedBytes - use.Users.Sum(user => user.Bytes) }
            );
        var users = use.Users.Where(user => user.Bytes > 0).OrderByDescending(user => user.Bytes).ToList();
        use.Users.Clear();
        use.Users.AddRange(users);
        return use;
    }

    private DiskUser[] MeasureOwn()
    {
        var cache = Path.Combine(flockDirectory, "pastiche");
        var logs = Path.Combine(flockDirectory, "logs");
        var sizes = TreeSizes.Of([cache, logs, flockDirectory], launcher.Folder);
        return
        [
            new()
            {
                Kind = DiskUserKind.Cache,
                Name = "the file cache",
                Bytes = sizes.GetValueOrDefault(cache),
            },
            new()
            {
                Kind = DiskUserKind.State,
                Name = "archived logs",
                Bytes = sizes.GetValueOrDefault(logs),
                LogBytes = sizes.GetValueOrDefault(logs),
            },
            new()
            {
                Kind = DiskUserKind.State,
                Name = "the node's state",
                Bytes = sizes.GetValueOrDefault(flockDirectory),
            },
        ];
    }
}
