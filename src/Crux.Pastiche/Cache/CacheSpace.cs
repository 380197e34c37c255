using System.Globalization;
using Crux.Node;

namespace Crux.Pastiche.Cache;

/// <summary>Keeps the cache within its quota, its number of files, and the disk's minimum of free space.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class CacheSpace(FileStore store, Evictor evictor, FileCacheOptions options, TimeProvider time)
    : IDisposable
{
    /// <summary>The default minimum of free space, so that group info and the logs can still write. On a small disk it is a twentieth of the disk.</summary>
    private const long DefaultMinFreeBytes = 256 << 20;

    private const int SmallDiskShare = 20;

    /// <summary>Plans for one reservation. A plan falls short when holders don't confirm, or another transfer takes the room.</summary>
    private const int MaxPlans = 4;

    /// <summary>After a repair found nothing to evict, other repairs don't search for this long. The leader may have thousands to try.</summary>
    private static readonly TimeSpan RepairPause = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _evicting = new(1);
    private long _reservedBytes;
    private long? _repairFailedAt;

    /// <summary>Set while the cache is over a limit and can evict nothing more.</summary>
    public string? Warning { get; private set; }

    /// <summary>Makes room, and counts it against the quota until the lease is disposed. If eviction can't free enough, nothing is evicted.</summary>
    /// <param name="allocate">Takes the space on the disk. No other reservation runs meanwhile.</param>
    /// <exception cref="DiskException">There is no room.</exception>
    public async Task<Lease> ReserveAsync(Need need, Action allocate, CancellationToken cancellationToken)
    {
        var tried = new HashSet<CachedFile>();
        for (var plans = 0; ; plans++)
        {
            Shortfall? shortfall;
            lock (_gate)
            {
                if ((shortfall = FindShortfall(need)) is null)
                {
                    store.Write(allocate);
                    var countedBytes = need.IsOutsideCache ? 0 : need.SizeBytes;
                    Interlocked.Add(ref _reservedBytes, countedBytes);
                    return new Lease(() => Interlocked.Add(ref _reservedBytes, -countedBytes));
                }
            }
            if (plans == MaxPlans || !await EvictAsync(need, tried, cancellationToken))
                throw new DiskException(shortfall.Message);
        }
    }

    /// <summary>Evicts while the cache is over its quota, or if that restores the free space that other programs have taken.</summary>
    public async Task TrimAsync(CancellationToken cancellationToken)
    {
        await EvictAsync(need: null, [], cancellationToken);
        Warning = FindShortfall(need: null)?.Message;
    }

    public void Dispose() => _evicting.Dispose();

    private static string Megabytes(long bytes) =>
        string.Create(CultureInfo.InvariantCulture, $"{Math.Max(0, bytes) / 1e6:0.0##} MB");

    /// <summary>Returns whether there may be room now.</summary>
    private async Task<bool> EvictAsync(Need? need, HashSet<CachedFile> tried, CancellationToken cancellationToken)
    {
        var isRepair = need is { IsRepair: true };
        await _evicting.WaitAsync(cancellationToken);
        try
        {
            if (isRepair && _repairFailedAt is { } failedAt && time.GetElapsedTime(failedAt) < RepairPause)
                return false;
            if (FindShortfall(need) is not { } shortfall)
                return true;
            // Partial downloads go first, the oldest first. They don't count as files.
            var partials = shortfall.IsOfCount
                ? []
                : store.ListIdlePartials().OrderBy(file => file.LastWriteTimeUtc).ToList();
            var partialBytes = partials.Sum(file => file.Length);
            var plan = await PlanAsync(shortfall.Bytes - partialBytes, tried, isRepair, cancellationToken);
            var goalBytes = shortfall.Bytes;
            if (partialBytes + plan.Sum(it => it.File.SizeBytes) < goalBytes)
            {
                _repairFailedAt = isRepair ? time.GetTimestamp() : _repairFailedAt;
                // The disk would stay full, and whoever fills it would take what is freed. Only the quota is the cache's own business.
                if (need is not null || shortfall.OverQuotaBytes <= 0)
                    return false;
                goalBytes = shortfall.OverQuotaBytes;
                plan = EvictionPlan.Choose(plan, goalBytes - partialBytes);
            }
            var leftBytes = goalBytes - plan.Sum(it => it.File.SizeBytes);
            store.DeleteIdlePartials([.. partials.TakeWhile(file => (leftBytes -= file.Length) + file.Length > 0)]);
            tried.UnionWith(plan.Select(it => it.File));
            foreach (var candidate in plan)
                await evictor.TryEvictAsync(candidate, cancellationToken);
            return true;
        }
        finally
        {
            _evicting.Release();
        }
    }

    private async Task<List<EvictionPlan.Candidate>> PlanAsync(
        long bytes,
        HashSet<CachedFile> tried,
        bool isRepair,
        CancellationToken cancellationToken
    ) =>
        bytes <= 0
            ? []
            : await evictor.PlanAsync(store.All().Except(tried), bytes, surplusOnly: isRepair, cancellationToken);

    private Shortfall? FindShortfall(Need? need) =>
        store.Write(() =>
        {
            const string Advice =
                "Eviction can't free enough: other files are pinned, in use or needed as a copy. Delete files with 'crux files rm' or 'crux muster rm'";
            var (reservedBytes, (count, usedBytes)) = (Interlocked.Read(ref _reservedBytes), store.Usage());
            var disk = new DriveInfo(Path.GetFullPath(Disk.MakeDirectory(store.Layout.Files)));
            var minFreeBytes = options.MinFreeBytes ?? Math.Min(DefaultMinFreeBytes, disk.TotalSize / SmallDiskShare);
            var diskRoom = need is { IsAllocated: true } ? long.MaxValue : disk.AvailableFreeSpace - minFreeBytes;
            var quotaRoom =
                need is not { IsOutsideCache: true } && options.QuotaBytes is { } quota
                    ? quota - usedBytes - reservedBytes - store.ListIdlePartials().Sum(file => file.Length)
                    : long.MaxValue;
            var room = Math.Min(diskRoom, quotaRoom);
            var missing = (need?.SizeBytes ?? 0) - room;
            if (missing <= 0)
                return need is { IsOutsideCache: false } && count >= PasticheLimits.MaxFiles
                    ? new Shortfall(1, $"Node {store.NodeName} holds {count:N0} files, which is the limit. {Advice}.")
                    {
                        IsOfCount = true,
                    }
                    : null;
            var amounts = need is null
                ? $"it is {Megabytes(missing)} over the limit"
                : $"the file needs {Megabytes(need.SizeBytes)}, and there is room for {Megabytes(room)}";
            return new Shortfall(
                missing,
                diskRoom < quotaRoom
                    ? $"The disk of node {store.NodeName} is full: {amounts}. {Advice}, or free some space in {store.Layout.Root}."
                    : $"The cache of node {store.NodeName} has reached its quota of {options.Quota}: {amounts}. {Advice}, or raise --files-quota."
            )
            {
                OverQuotaBytes = -quotaRoom,
            };
        });

    /// <param name="IsRepair">A repair evicts only surplus copies, so that it never causes another repair.</param>
    /// <param name="IsAllocated">An interrupted download has its space on the disk already, however full that is now.</param>
    /// <param name="IsOutsideCache">A part of an upload needs room on the disk, but not within the quota.</param>
    public sealed record Need(
        long SizeBytes,
        bool IsRepair = false,
        bool IsAllocated = false,
        bool IsOutsideCache = false
    );

    private sealed record Shortfall(long Bytes, string Message)
    {
        public bool IsOfCount { get; init; }

        public long OverQuotaBytes { get; init; }
    }
}
