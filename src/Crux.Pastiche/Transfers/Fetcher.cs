using System.Runtime.CompilerServices;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Grpc.Core;

namespace Crux.Pastiche.Transfers;

/// <summary>Gets a verified copy of a file into this node's cache, trying one holder after another.</summary>
/// <remarks>Thread-safe. Concurrent calls for one file share one transfer, which goes on when its callers give up.</remarks>
internal sealed class Fetcher(FileStore store, HolderLookup lookup, FileNetwork network, PasticheReporter reporter) : IDisposable
{
    /// <summary>Downloads at once; others wait. A connection between two nodes has 64 streams for all systems.</summary>
    private const int MaxDownloads = 4;

    /// <summary>Holders tried from each answer of a look-up.</summary>
    private const int MaxSources = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<Checksum, Task> _running = [];
    private readonly SemaphoreSlim _downloads = new(MaxDownloads);
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Returns when an intact copy is on disk.</summary>
    /// <param name="sources">Holders to try before looking for others.</param>
    /// <exception cref="IOException">No reachable node has the file, or the disk is full.</exception>
    public Task FetchAsync(Checksum sum, IReadOnlyList<Holder> sources, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_stopping.IsCancellationRequested)
                return Task.FromException(Stopped());
            if (!_running.TryGetValue(sum, out var transfer))
                _running[sum] = transfer = Task.Run(() => RunAsync(sum, sources), CancellationToken.None);
            return transfer.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Ends all transfers, and waits until their temporary files are gone.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        Task all;
        lock (_gate)
            all = Task.WhenAll(_running.Values);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _stopping.Dispose();
        _downloads.Dispose();
    }

    private static IOException Stopped() => new("The node is stopping.");

    private static IEnumerable<Holder> Sample(FileListing? listing) => listing?.Files.SelectMany(file => file.Holders).Shuffle().Take(MaxSources) ?? [];

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ContentOf(IAsyncStreamReader<FileChunk> chunks, CancellationTokenSource stall)
    {
        for (stall.CancelAfter(PasticheLimits.StallLimit); await chunks.MoveNext(stall.Token); stall.CancelAfter(PasticheLimits.StallLimit))
            yield return chunks.Current.Data.Memory;
        stall.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    private async Task RunAsync(Checksum sum, IReadOnlyList<Holder> sources)
    {
        try
        {
            if (!await store.VerifyAsync(sum, _stopping.Token))
                await DownloadAsync(sum, sources, _stopping.Token);
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem) && _stopping.IsCancellationRequested)
        {
            throw Stopped();
        }
        finally
        {
            lock (_gate)
                _running.Remove(sum);
        }
    }

    private async Task DownloadAsync(Checksum sum, IReadOnlyList<Holder> sources, CancellationToken stopping)
    {
        var tried = new HashSet<string>(StringComparer.Ordinal) { network.SelfId.ToString() };
        var failures = new List<string>();
        await foreach (var holder in FindHoldersAsync(sum, sources, stopping))
        {
            if (!tried.Add(holder.NodeId) || await network.ResolveAsync(holder, stopping) is not { } member)
                continue;
            try
            {
                await PullAsync(sum, member, stopping);
                return;
            }
            catch (Exception problem) when ((problem is InvalidDataException || PasticheFault.IsCallFailure(problem)) && !stopping.IsCancellationRequested)
            {
                var reason = problem is InvalidDataException ? problem.Message : PasticheFault.Explain(problem);
                reporter.SourceFailed(member.Name, sum, reason);
                failures.Add($" {member.Name}: {reason}");
            }
        }
        throw new IOException($"No reachable node has an intact copy of {sum}.{string.Concat(failures.Take(MaxSources))} Bring back a node that holds it, or publish or put it again.");
    }

    private async IAsyncEnumerable<Holder> FindHoldersAsync(Checksum sum, IReadOnlyList<Holder> sources, [EnumeratorCancellation] CancellationToken stopping)
    {
        foreach (var holder in sources.Take(MaxSources))
            yield return holder;
        foreach (var holder in Sample(await lookup.AskLeaderAsync([sum], stopping)))
            yield return holder;
        foreach (var holder in Sample(await lookup.ListAsync([sum], stopping)))
            yield return holder;
        // An overloaded holder may have missed the short limit.
        foreach (var holder in Sample(await lookup.ListAsync([sum], stopping, PasticheLimits.StallLimit)))
            yield return holder;
    }

    private async Task PullAsync(Checksum sum, Member source, CancellationToken stopping)
    {
        await _downloads.WaitAsync(stopping);
        try
        {
            using var stall = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            stall.CancelAfter(PasticheLimits.StallLimit);
            using var call = network.Connect(source).Read(new FileRequest { Checksum = sum.ToString() }, cancellationToken: stall.Token);
            if (!await call.ResponseStream.MoveNext(stall.Token) || call.ResponseStream.Current is not { HasSizeBytes: true, SizeBytes: >= 0 and <= PasticheLimits.MaxFileBytes } head)
                throw new InvalidDataException("It sent no valid size.");
            store.DemandRoom(sum, head.SizeBytes);
            await store.AddAsync(sum, head.SizeBytes, ContentOf(call.ResponseStream, stall), stopping);
        }
        finally
        {
            _downloads.Release();
        }
    }
}
