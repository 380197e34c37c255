using Crux.Contracts.Instances;
using Crux.Launcher.Disks;

namespace Crux.Placement.Logs;

/// <summary>Decides which files of the archive to remove. It does no IO.</summary>
/// <remarks>Room is always taken from the service that has the most, so a noisy one can't push out a quiet one.</remarks>
internal static class LogRetention
{
    public static readonly TimeSpan DefaultKeep = TimeSpan.FromDays(7);

    /// <summary>The services without a size of their own share this much of the disk, and at most <see cref="MaxSharedBytes"/>.</summary>
    private const int SharedPercent = 5;

    private const long MaxSharedBytes = 20L << 30;

    /// <summary>The planner calls a disk low under 10%. Logs make room before that, down to a two-hundredth of the disk.</summary>
    private const int FreePercent = 11,
        LeastShare = 200;

    /// <summary>A file counts for at least this, which bounds their number when a job runs every minute.</summary>
    private const long LeastFileBytes = 32 << 10;

    private const long FileBytes = 4 << 20;

    /// <summary>Files are removed whole, so each holds at most this part of what is kept, in time and in size.</summary>
    private const int FilesPerLimit = 7;

    /// <summary>Whether further lines go into a new file.</summary>
    public static bool IsFull(KeptFile file, LogLimits? limits, long unixMs) =>
        file.Bytes >= (limits?.SizeBytes > 0 ? Math.Min(FileBytes, limits.SizeBytes / FilesPerLimit) : FileBytes)
        || unixMs - file.FirstUnixMs >= KeepMsOf(limits) / FilesPerLimit;

    /// <param name="present">The limits of the services that run. Any other has those of its newest file.</param>
    public static List<KeptFile> Choose(
        IEnumerable<KeptFile> files,
        IReadOnlyDictionary<string, LogLimits?> present,
        DiskRoom disk,
        long unixMs
    )
    {
        List<KeptFile> removed = [];
        List<Share> shares = [];
        foreach (var own in files.OrderBy(it => (it.LastUnixMs, it.Number)).GroupBy(it => it.Service))
        {
            var limits = present.TryGetValue(own.Key, out var listed) ? listed : own.Last().Owner.Limits;
            var share = new Share(new(own), limits?.SizeBytes ?? 0);
            while (
                share.Files.TryPeek(out var oldest)
                && (unixMs - oldest.LastUnixMs > KeepMsOf(limits) || share.IsOverSize)
            )
                removed.Add(share.RemoveOldest());
            shares.Add(share);
        }
        if (disk.TotalBytes == 0)
            return removed;
        var percent = disk.TotalBytes / 100;
        Shrink(shares.FindAll(it => it.SizeBytes == 0), Math.Min(MaxSharedBytes, percent * SharedPercent), removed);
        var missing = (percent * FreePercent) - disk.FreeBytes - removed.Sum(it => it.Bytes);
        if (missing > 0)
            Shrink(shares, Math.Max(disk.TotalBytes / LeastShare, shares.Sum(it => it.Bytes) - missing), removed);
        return removed;
    }

    private static long KeepMsOf(LogLimits? limits) =>
        limits?.KeepMs > 0 ? limits.KeepMs : (long)DefaultKeep.TotalMilliseconds;

    private static void Shrink(List<Share> shares, long limit, List<KeptFile> removed)
    {
        var largest = new PriorityQueue<Share, long>(shares.Select(it => (it, -it.Bytes)));
        for (var total = shares.Sum(it => it.Bytes); total > limit; )
        {
            var share = largest.Dequeue();
            removed.Add(share.RemoveOldest());
            total -= WeightOf(removed[^1]);
            largest.Enqueue(share, -share.Bytes);
        }
    }

    private static long WeightOf(KeptFile file) => Math.Max(LeastFileBytes, file.Bytes);

    /// <summary>The files of one service, the oldest first.</summary>
    private sealed record Share(Queue<KeptFile> Files, long SizeBytes)
    {
        public long Bytes { get; private set; } = Files.Sum(WeightOf);

        public bool IsOverSize => SizeBytes > 0 && Bytes > SizeBytes;

        public KeptFile RemoveOldest()
        {
            Bytes -= WeightOf(Files.Peek());
            return Files.Dequeue();
        }
    }
}
