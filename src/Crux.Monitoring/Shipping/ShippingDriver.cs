using Crux.Contracts.Instances;
using Crux.Picket;
using Crux.Placement.Logs;
using Crux.Plumbing;

namespace Crux.Monitoring.Shipping;

/// <summary>Ships the instances' output to a collector, each line at least once.</summary>
/// <remarks>It queues nothing. It reads on from where the collector last took a batch, so the archive covers an outage.</remarks>
/// <param name="labels">Those of the node.</param>
/// <param name="listOf">The list of an instance, by its id.</param>
internal sealed class ShippingDriver(
    string path,
    ShippingOptions options,
    IReadOnlyList<(string Key, string Value)> labels,
    IPicket picket,
    LogArchive archive,
    Func<string, string> listOf,
    TimeProvider time
) : IDisposable
{
    private const uint Version = 1;

    /// <summary>An instance that has more waits for the next pass, so that it holds up no other.</summary>
    private const int MaxBytesPerPass = 4 << 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2),
        LongestPause = TimeSpan.FromSeconds(30),
        WarnAfter = TimeSpan.FromMinutes(1);

    private readonly CollectorLink _link = new(options);

    /// <summary>The instances that can write no more, and whose output the collector has.</summary>
    private readonly HashSet<string> _complete = [];

    /// <summary>The positions after the lines of the batch.</summary>
    private readonly Dictionary<string, long> _reached = [];

    private ShippedLogs? _shipped;
    private LogBatch _batch = new([]);
    private bool _hasAdvanced;
    private volatile Trouble? _trouble;

    /// <summary>What <c>crux status</c> warns of; null while the collector takes all.</summary>
    public string? Warning =>
        _trouble is { } trouble && (trouble.IsFinal || time.GetElapsedTime(trouble.Since) >= WarnAfter)
            ? $"The collector {(trouble.IsFinal ? "has refused logs for good" : "takes no logs")}: {trouble.Failure}. Check it, and this node's OTEL_* variables."
            : null;

    public async Task RunAsync(CancellationToken stopping)
    {
        for (var pause = Period; ; await Task.Delay(pause, time, stopping))
        {
            var began = time.GetTimestamp();
            var isBehind = await PassAsync(stopping);
            // At most half of the time is work, and a collector that fails is asked ever less often.
            var wanted = _trouble is { IsFinal: false } ? 2 * pause : time.GetElapsedTime(began);
            var least = isBehind ? TimeSpan.Zero : Period;
            pause = TimeSpan.FromTicks(Math.Clamp(wanted.Ticks, least.Ticks, LongestPause.Ticks));
        }
    }

    /// <summary>Returns whether more output is waiting.</summary>
    public async Task<bool> PassAsync(CancellationToken cancellationToken)
    {
        var shipped = _shipped ??= Load();
        var statuses = await picket.WatchAsync(cancellationToken).FirstOrDefaultAsync(cancellationToken) ?? [];
        var known = statuses.ToDictionary(it => it.Id);
        var archived = await archive.ListAsync(new() { SinceUnixMs = shipped.SinceUnixMs }, cancellationToken);
        // The archive's come first, because it remembers the list of one that has stopped.
        var owners = archived.Concat(statuses.Select(OwnerOf)).DistinctBy(it => it.Id).ToList();
        shipped.Positions.Keys.Except(owners.Select(it => it.Id)).ToList().ForEach(id => shipped.Positions.Remove(id));
        _complete.IntersectWith(owners.Select(it => it.Id).Where(id => HasEnded(known.GetValueOrDefault(id))));
        Begin();
        var isBehind = false;
        foreach (var owner in owners.Where(it => !_complete.Contains(it.Id)))
        {
            var hasMore = await TryShipAsync(owner, known.GetValueOrDefault(owner.Id), cancellationToken);
            isBehind |= hasMore == true;
            if (hasMore is null)
                break;
        }
        var isTaken = await FlushAsync(cancellationToken);
        if (_hasAdvanced)
            CacheFile.Write(path, shipped);
        _hasAdvanced = false;
        return isBehind && isTaken && _trouble is not { IsFinal: false };
    }

    public void Dispose() => _link.Dispose();

    private static bool HasEnded(InstanceStatus? status) =>
        status is null or { Phase: InstancePhase.Stopped or InstancePhase.Exited or InstancePhase.Failed };

    private ShippedLogs Load()
    {
        if (CacheFile.Read(path, ShippedLogs.Parser) is { Version: Version } stored)
            return stored;
        var fresh = new ShippedLogs { Version = Version, SinceUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
        CacheFile.Write(path, fresh);
        return fresh;
    }

    private static LogOwner OwnerOf(InstanceStatus status) =>
        new()
        {
            Id = status.Id,
            Instance = status.Instance,
            Index = status.Index,
        };

    /// <summary>Returns whether the instance has more output waiting; null if the collector has failed.</summary>
    private async Task<bool?> TryShipAsync(LogOwner owner, InstanceStatus? status, CancellationToken cancellationToken)
    {
        long? from = _shipped!.Positions.TryGetValue(owner.Id, out var position) ? position : null;
        var query = new LogQuery { From = from, SinceUnixMs = _shipped.SinceUnixMs };
        var bytes = 0;
        try
        {
            await foreach (
                var read in archive.ReadUnfilteredAsync(owner.Id, status is not null, query, cancellationToken)
            )
            {
                var chunk = WholeLines.Of(read, HasEnded(status));
                if (!chunk.Data.IsEmpty && owner.List.Length == 0)
                    owner = new(owner) { List = listOf(owner.Id) };
                if (!await AddAsync(owner, chunk, cancellationToken))
                    return null;
                if (chunk.Next is { } next && next != from)
                    _reached[owner.Id] = next;
                bytes += chunk.Data.Length;
                if (bytes >= MaxBytesPerPass)
                    return true;
            }
        }
        catch (Exception problem)
            when (problem is InstanceRefusedException or IOException or UnauthorizedAccessException)
        {
            // The launcher restarts, or one file can't be read. The other instances go on.
            return false;
        }
        if (bytes == 0 && HasEnded(status))
            _complete.Add(owner.Id);
        return false;
    }

    /// <summary>Returns false if the collector has failed.</summary>
    private async Task<bool> AddAsync(LogOwner owner, OutputChunk chunk, CancellationToken cancellationToken)
    {
        var rest = chunk.Data;
        foreach (var unixMs in chunk.LineUnixMs)
        {
            var length = rest.Span.IndexOf((byte)'\n');
            if (unixMs >= _shipped!.SinceUnixMs)
                _batch.Add(owner, rest.Span[..length], unixMs);
            rest = rest[(length + 1)..];
            if (_batch.IsFull && !await FlushAsync(cancellationToken))
                return false;
        }
        return true;
    }

    /// <summary>Returns false if the batch must be read and sent again.</summary>
    private async Task<bool> FlushAsync(CancellationToken cancellationToken)
    {
        var isTaken = true;
        if (_batch.Request.ResourceLogs.Count > 0)
        {
            var (failure, isFinal) = await _link.SendAsync(_batch.Request, cancellationToken);
            _trouble = failure is null ? null : new(failure, isFinal, _trouble?.Since ?? time.GetTimestamp());
            isTaken = failure is null || isFinal;
        }
        if (isTaken && _reached.Count > 0)
        {
            _shipped!.Positions.MergeFrom(_reached);
            _hasAdvanced = true;
        }
        Begin();
        return isTaken;
    }

    private void Begin()
    {
        _batch = new([.. labels, .. options.Attributes]);
        _reached.Clear();
    }

    /// <param name="Since">A timestamp.</param>
    private sealed record Trouble(string Failure, bool IsFinal, long Since);
}
