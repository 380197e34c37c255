using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Disks;

/// <summary>Keeps the sizes of a launcher's volumes up to date.</summary>
internal sealed class VolumeMeter(LauncherSite site, Action changed)
{
    /// <summary>Counting files takes at most one part in so many of the time.</summary>
    private const int CountShare = 100;

    private const long PeriodMs = 15_000;

    /// <summary>A smaller change is not reported, because each one travels to the leader.</summary>
    private const double Tolerance = 0.01;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    private HashSet<string> _counted = [];
    private long _dueMs;

    public void Run(CancellationToken stopping)
    {
        while (!stopping.WaitHandle.WaitOne(LookPeriod))
        {
            try
            {
                Count();
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                // The sizes stay as they are until the next count.
            }
        }
    }

    // A count would keep a closed copy's device busy, and would wait for a frozen one.
    private Func<bool>? WhileOpen(string path)
    {
        var owner = Path.GetFileName(Path.GetDirectoryName(path))!;
        return site.Volumes.IsMounted(owner) ? () => site.Replicas.IsReadable(owner) : null;
    }

    private void Count()
    {
        var all = site.Volumes.All;
        var began = Libc.BootMs;
        var isDue = began >= _dueMs;
        var volumes = all.Where(volume => isDue || !_counted.Contains(volume.Id)).ToList();
        _counted = [.. all.Select(volume => volume.Id)];
        if (volumes.Count == 0)
            return;
        _dueMs = isDue ? began + PeriodMs : _dueMs;
        // One by one, because each may be on a disk of its own.
        var measured = volumes.SelectMany(volume => TreeSizes.Of([volume.Path], volume.Path, WhileOpen(volume.Path)));
        // A report with the size 0 equals one without a size, so it would not be sent.
        var sizes = measured.ToDictionary(it => it.Key, it => Math.Max(1, it.Value));
        _dueMs = Math.Max(_dueMs, began + ((Libc.BootMs - began) * CountShare));
        var news = volumes.FindAll(it =>
            sizes.TryGetValue(it.Path, out var bytes)
            && (!it.HasBytes || Math.Abs(bytes - it.Bytes) > Tolerance * it.Bytes)
        );
        news.ForEach(volume => site.Volumes.NoteSize(volume.Id, sizes[volume.Path]));
        if (news.Count > 0)
            changed();
    }
}
