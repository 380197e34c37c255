using System.Collections.Concurrent;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Swarm;
using Google.Protobuf;

namespace Crux.Pastiche.Transfers;

/// <summary>Gets a verified copy of a file into this node's cache.</summary>
/// <remarks>Thread-safe. Concurrent calls for one file share one transfer, which goes on when its callers give up.</remarks>
internal sealed class Fetcher(
    SwarmContext node,
    Verifier verifier,
    OfferedDirectories offered,
    CancellationToken stopping
) : IDisposable
{
    /// <summary>Downloads at once; others wait.</summary>
    private const int MaxDownloads = 6;

    /// <summary>Piece tables tried for one file, where nodes disagree.</summary>
    private const int MaxTables = 4;

    private const int MaxNamedFailures = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<Checksum, Task> _running = [];
    private readonly ConcurrentDictionary<Checksum, Download> _downloads = new();
    private readonly SemaphoreSlim _places = new(MaxDownloads);

    public Download? Find(Checksum sum) => _downloads.GetValueOrDefault(sum);

    /// <summary>How far a fetch has come, whether it downloads or verifies. The size is 0 while it is unknown.</summary>
    public (long DoneBytes, long SizeBytes) ProgressOf(Checksum sum) =>
        Find(sum)?.File is { } partial ? (partial.DoneBytes, partial.Table.SizeBytes)
        : node.Store.Find(sum) is { } file ? (file.VerifiedBytes, file.SizeBytes)
        : default;

    /// <summary>Returns when an intact copy is on disk.</summary>
    /// <exception cref="IOException">No reachable node has the file, or there is no room.</exception>
    public Task FetchAsync(Checksum sum, CancellationToken cancellationToken) =>
        KeepAsync(new KeepRequest { Checksum = sum.ToString() }, cancellationToken);

    /// <summary>The same, with holders to try first and marks to add.</summary>
    public async Task KeepAsync(KeepRequest request, CancellationToken cancellationToken)
    {
        var sum = PasticheFault.Parse(request.Checksum);
        using var use = node.Store.Use(sum);
        Task? transfer;
        lock (_gate)
        {
            if (stopping.IsCancellationRequested)
                throw Stopped();
            if (!_running.TryGetValue(sum, out transfer))
                _running[sum] = transfer = Task.Run(() => RunAsync(sum, request), CancellationToken.None);
        }
        await transfer.WaitAsync(cancellationToken);
        await node.Store.MarkAsync(sum, (FileMarks)request.Marks);
    }

    /// <summary>This node's copy, unverified, if it fits into a <see cref="KeepRequest"/>; else null.</summary>
    public ByteString? TryReadSmall(Checksum sum)
    {
        if (node.Store.Find(sum) is not { SizeBytes: <= PasticheLimits.ChunkBytes } file)
            return null;
        var bytes = new byte[file.SizeBytes];
        using var content = Disk.TryOpen(node.Store.Layout.FileOf(sum));
        return content is not null && Disk.TryRead(content, bytes, 0) ? UnsafeByteOperations.UnsafeWrap(bytes) : null;
    }

    /// <summary>Waits for the transfers to end, once the node is stopping.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
            return Task.WhenAll(_running.Values);
    }

    public void Dispose() => _places.Dispose();

    private static IOException Stopped() => new("The node is stopping.");

    private async Task RunAsync(Checksum sum, KeepRequest request)
    {
        using var use = node.Store.Use(sum);
        try
        {
            if (await verifier.VerifyAsync(sum, stopping) || await TryStoreAsync(sum, request))
                return;
            if (await DownloadAsync(sum, request) is not { } failures || await offered.ImportAsync(sum, stopping))
                return;
            var reasons = string.Concat(failures.Distinct().Take(MaxNamedFailures).Select(text => $" {text}"));
            throw new IOException(
                $"No reachable node has an intact copy of {sum}.{reasons} Bring back a node that holds it, or publish or put it again."
            );
        }
        catch (DiskException problem)
        {
            // The pieces stay, for an attempt when there is room again.
            if (!request.IsRepair)
                node.Reporter.NotStored(sum, problem.Message);
            throw;
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem) && stopping.IsCancellationRequested)
        {
            throw Stopped();
        }
        finally
        {
            lock (_gate)
                _running.Remove(sum);
        }
    }

    /// <summary>Stores the content that came with the request, if there is any and it is intact.</summary>
    private async Task<bool> TryStoreAsync(Checksum sum, KeepRequest request)
    {
        if (!request.HasContent)
            return false;
        using var incoming = new IncomingFile(node.Store, node.Space) { IsRepair = request.IsRepair };
        await incoming.OpenAsync(request.Content.Length, stopping);
        await using (var content = new BlockReader(new[] { request.Content.Memory }.ToAsyncEnumerable()))
            await incoming.ReceiveAsync(content.ReadAsync, [], stopping);
        if (incoming.Sum == sum)
            await incoming.CommitAsync();
        return incoming.Sum == sum;
    }

    /// <summary>Returns null on success, and else why each neighbour failed.</summary>
    private async Task<List<string>?> DownloadAsync(Checksum sum, KeepRequest request)
    {
        await _places.WaitAsync(stopping);
        try
        {
            var (rejectedTables, failures) = (new HashSet<ByteString>(), new List<string>());
            while (true)
            {
                using var download = _downloads[sum] = new Download(
                    sum,
                    request.IsRepair,
                    rejectedTables,
                    node,
                    stopping
                );
                if (await download.RunAsync(request.Sources) || node.Store.Find(sum) is not null)
                    return null;
                failures.AddRange(download.Neighbours.ListFailures());
                if (!download.IsTableInDoubt || rejectedTables.Count == MaxTables)
                    return failures;
            }
        }
        finally
        {
            _downloads.TryRemove(sum, out _);
            _places.Release();
        }
    }
}
