using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Launcher.Replicas;

/// <summary>Retired copies, and plain folders that a copy has replaced. Each is in <c>OWNER@UNIXMS</c>, and is kept for a day.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RetiredStore(string launcher)
{
    private static readonly TimeSpan Keep = TimeSpan.FromDays(1);

    private readonly Lock _deleting = new();
    private readonly ExpiryClock _expiry = new(TimeProvider.System);
    private readonly string _orphans = Path.Combine(LauncherSite.VolumesIn(launcher), ".orphans-v1");

    public string Root { get; } = RootIn(launcher);

    public static string RootIn(string launcher) => Path.Combine(LauncherSite.VolumesIn(launcher), ".retired-v1");

    public void Add(string folder, string owner) => MoveInto(Root, folder, owner);

    /// <summary>Sets a copy aside where nothing deletes it.</summary>
    public void AddOrphan(string folder, string owner) => MoveInto(_orphans, folder, owner);

    public List<OrphanedCopy> ListOrphans() =>
        [
            .. FoldersIn(_orphans)
                .Order(StringComparer.Ordinal)
                .Select(path => new OrphanedCopy { Owner = Path.GetFileName(path).Split('@')[0], Path = path }),
        ];

    public void Expire()
    {
        var limit = _expiry.UnixMs - (long)Keep.TotalMilliseconds;
        Delete((_, stamp) => stamp < limit);
    }

    /// <summary>Deletes all, and returns their bytes.</summary>
    public long Prune() => Delete((_, _) => true);

    public void Remove(string owner) => Delete((name, _) => name == owner);

    private static string[] FoldersIn(string root) => Directory.Exists(root) ? Directory.GetDirectories(root) : [];

    private static void MoveInto(string root, string folder, string owner)
    {
        Directory.CreateDirectory(root, Modes.Private);
        Libc.Flush(Path.GetDirectoryName(root)!);
        var stamp = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        while (Directory.Exists(Path.Combine(root, $"{owner}@{stamp}")))
            stamp++;
        Directory.Move(folder, Path.Combine(root, $"{owner}@{stamp}"));
        Libc.Flush(root);
        Libc.Flush(Path.GetDirectoryName(folder)!);
    }

    private long Delete(Func<string, long, bool> isDue)
    {
        lock (_deleting)
        {
            var due = FoldersIn(Root)
                .Where(path =>
                    Path.GetFileName(path).Split('@') is [var owner, var number]
                    && long.TryParse(number, CultureInfo.InvariantCulture, out var stamp)
                    && isDue(owner, stamp)
                )
                .ToList();
            var bytes = TreeSizes.Of(due, Root).Values.Sum();
            due.ForEach(Trash.Delete);
            return bytes;
        }
    }
}
