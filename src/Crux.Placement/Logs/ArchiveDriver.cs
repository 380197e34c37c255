using System.Buffers;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Launcher.Disks;
using Crux.Picket;
using Crux.Plumbing;

namespace Crux.Placement.Logs;

/// <summary>Copies each instance's output from the launcher into the archive, and keeps that within its limits.</summary>
/// <remarks>It holds no output between its passes: until a block is on disk, the launcher has those lines.</remarks>
/// <param name="listOf">The list of an instance, by its id.</param>
internal sealed class ArchiveDriver(LogArchive archive, IPicket picket, Func<string, string> listOf, TimeProvider time)
{
    /// <summary>An instance that has more waits for the next pass, so that it holds up no other.</summary>
    private const int MaxBlocksPerPass = 16;

    /// <summary>A pass is followed by a pause of so many times its length, so that a flood of output takes at most a third of a core.</summary>
    private const int PauseFactor = 2;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(10),
        LongestPause = TimeSpan.FromSeconds(5),
        TrimPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Less than a block is archived after this time, or when its instance ends.</summary>
    private static readonly TimeSpan FlushPeriod = TimeSpan.FromHours(1);

    private readonly Wakeup _wakeup = new(time);
    private readonly ExpiryClock _expiry = new(time);
    private readonly Dictionary<string, Progress> _progress = [];
    private volatile IReadOnlyList<InstanceStatus> _statuses = [];
    private volatile string? _problem;
    private long? _trimmedAt;

    /// <summary>What <c>crux status</c> warns of; null while all is archived.</summary>
    public string? Problem => _problem;

    public static bool HasEnded(InstanceStatus status) =>
        status.Phase is InstancePhase.Stopped or InstancePhase.Exited or InstancePhase.Failed;

    public Task RunAsync(CancellationToken stopping) => Loops.UntilFirstEndsAsync(stopping, WatchAsync, ArchiveAsync);

    /// <summary>Looks at the instances that are due. Returns whether one has more output waiting.</summary>
    public async Task<bool> PassAsync(IReadOnlyList<InstanceStatus> statuses, CancellationToken cancellationToken)
    {
        var store = await archive.OpenAsync(cancellationToken);
        _progress.Keys.Except(statuses.Select(it => it.Id)).ToList().ForEach(id => _progress.Remove(id));
        var hasWritten = false;
        foreach (var status in statuses)
        {
            var progress = _progress[status.Id] = _progress.GetValueOrDefault(status.Id)
                ?? new(listOf(status.Id), time.GetTimestamp());
            if (IsDue(progress, status))
                hasWritten |= await TryCopyAsync(store, status, progress, cancellationToken);
        }
        if (hasWritten || _trimmedAt is not { } trimmed || time.GetElapsedTime(trimmed) >= TrimPeriod)
            Trim(store, statuses);
        return _progress.Values.Any(it => it.IsBehind);
    }

    private static HashSet<string> FindIn(ReadOnlySpan<byte> text, IReadOnlyList<string> secrets) =>
        secrets.Count == 0 ? [] : new SecretMask(secrets).FindIn(Encoding.UTF8.GetString(text));

    private bool IsDue(Progress progress, InstanceStatus status)
    {
        var state = (status.Phase, status.StartedUnixMs);
        if (HasEnded(status))
            return progress.CompleteAt != state;
        return progress.IsBehind || progress.LookedAt is not { } looked || time.GetElapsedTime(looked) >= LookPeriod;
    }

    private async Task WatchAsync(CancellationToken stopping)
    {
        await foreach (var statuses in picket.WatchAsync(stopping))
        {
            _statuses = statuses;
            _wakeup.Set();
        }
        await Task.Delay(Timeout.InfiniteTimeSpan, time, stopping);
    }

    private async Task ArchiveAsync(CancellationToken stopping)
    {
        while (true)
        {
            var began = time.GetTimestamp();
            var isBehind = await PassAsync(_statuses, stopping);
            var pause = Math.Min(PauseFactor * time.GetElapsedTime(began).Ticks, LongestPause.Ticks);
            await Task.Delay(TimeSpan.FromTicks(pause), time, stopping);
            if (!isBehind)
                await _wakeup.WaitAsync(LookPeriod, stopping);
        }
    }

    private async Task<bool> TryCopyAsync(
        ArchiveStore store,
        InstanceStatus status,
        Progress progress,
        CancellationToken cancellationToken
    )
    {
        progress.LookedAt = time.GetTimestamp();
        progress.IsBehind = false;
        try
        {
            try
            {
                return await CopyAsync(store, status, progress, cancellationToken);
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                _problem =
                    $"Logs can't be archived in {store.Folder}: {problem.Message.TrimEnd('.')}. See 'crux node disk'.";
                // Otherwise the launcher would hold ever more, on a disk that is probably full.
                await picket.NoteArchivedAsync(status.Id, long.MaxValue, cancellationToken);
                return false;
            }
        }
        catch (Exception problem) when (problem is InstanceRefusedException or IOException)
        {
            // The launcher restarts, and keeps the output meanwhile.
            return false;
        }
    }

    private async Task<bool> CopyAsync(
        ArchiveStore store,
        InstanceStatus status,
        Progress progress,
        CancellationToken cancellationToken
    )
    {
        var kept = store.Find(status.Id);
        var from = progress.Next ??= kept?.Next ?? 0;
        var end = await picket.NoteArchivedAsync(status.Id, from, cancellationToken);
        var isFlushDue = HasEnded(status) || time.GetElapsedTime(progress.FlushedAt) >= FlushPeriod;
        var hasWork = end < from || end - from >= BlockCodec.TextBytes || (end > from && isFlushDue);
        if (hasWork)
        {
            // A power loss has taken the end of the launcher's log, or the id has begun anew. Only the time tells what is new.
            var chunks =
                end < from
                    ? picket.ReadLogAsync(
                        status.Id,
                        int.MaxValue,
                        follow: false,
                        cancellationToken,
                        (kept?.Files[^1].LastUnixMs ?? 0) + 1
                    )
                    : picket.ReadLogAsync(status.Id, int.MaxValue, follow: false, cancellationToken, from: from);
            await WriteAsync(store, status, progress, chunks);
            progress.FlushedAt = time.GetTimestamp();
            await picket.NoteArchivedAsync(status.Id, progress.Next.Value, cancellationToken);
        }
        if (HasEnded(status) && !progress.IsBehind)
            progress.CompleteAt = (status.Phase, status.StartedUnixMs);
        return hasWork;
    }

    private async Task WriteAsync(
        ArchiveStore store,
        InstanceStatus status,
        Progress progress,
        IAsyncEnumerable<OutputChunk> chunks
    )
    {
        var text = new ArrayBufferWriter<byte>();
        var times = new List<long>();
        IReadOnlyList<string> secrets = [];
        var (blocks, next) = (0, progress.Next!.Value);
        await foreach (var read in chunks)
        {
            var chunk = WholeLines.Of(read, HasEnded(status));
            text.Write(chunk.Data.Span);
            times.AddRange(chunk.LineUnixMs);
            secrets = chunk.Secrets;
            next = chunk.Next ?? next;
            if (text.WrittenCount < BlockCodec.TextBytes)
                continue;
            Flush();
            progress.IsBehind = ++blocks >= MaxBlocksPerPass;
            if (progress.IsBehind)
                return;
        }
        Flush();

        void Flush()
        {
            var owner = new LogOwner
            {
                Id = status.Id,
                Instance = status.Instance,
                Index = status.Index,
                List = progress.List.Length > 0 ? progress.List : listOf(status.Id),
                Limits = status.Logs,
            };
            if (times.Count > 0)
                store.Append(
                    new()
                    {
                        Owner = owner,
                        Start = Math.Min(progress.Next!.Value, next),
                        Next = next,
                        Secrets = { FindIn(text.WrittenSpan, secrets) },
                    },
                    text.WrittenSpan,
                    times
                );
            progress.Next = next;
            _problem = null;
            text.ResetWrittenCount();
            times.Clear();
        }
    }

    private void Trim(ArchiveStore store, IReadOnlyList<InstanceStatus> statuses)
    {
        _trimmedAt = time.GetTimestamp();
        var limits = statuses
            .OrderByDescending(it => it.StartedUnixMs)
            .DistinctBy(it => ServiceNames.ApiOf(it.Instance))
            .ToDictionary(it => ServiceNames.ApiOf(it.Instance), LogLimits? (it) => it.Logs);
        try
        {
            LogRetention.Choose(store.Files, limits, DiskRoom.Of(store.Folder), _expiry.UnixMs).ForEach(store.Remove);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            _problem =
                $"Old logs can't be removed from {store.Folder}: {problem.Message.TrimEnd('.')}. Check that disk.";
        }
    }

    /// <summary>How far one instance is archived. The times are timestamps.</summary>
    /// <param name="List">Taken at first sight, because dean forgets it when the instance stops.</param>
    private sealed record Progress(string List, long FlushedAt)
    {
        public long FlushedAt { get; set; } = FlushedAt;

        public long? LookedAt { get; set; }

        /// <summary>Null until the archive has been asked.</summary>
        public long? Next { get; set; }

        public bool IsBehind { get; set; }

        /// <summary>The state in which it had ended when all was archived.</summary>
        public (InstancePhase, long)? CompleteAt { get; set; }
    }
}
