using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Pastiche.Transfers;
using Grpc.Core;

namespace Crux.Pastiche;

/// <summary>Serves <c>crux files</c> and the upload of <c>crux publish</c>.</summary>
internal sealed class FileDeskService(FileStore store, Fetcher fetcher, HolderLookup lookup, FileNetwork network) : FileDesk.FileDeskBase
{
    /// <summary>How often a caller hears that long work is still going on.</summary>
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(1);

    public override async Task Put(IAsyncStreamReader<PutRequest> requestStream, IServerStreamWriter<PutReply> responseStream, ServerCallContext context)
    {
        var cancellation = context.CancellationToken;
        if (!await requestStream.MoveNext(cancellation) || requestStream.Current.Header is not { } header)
            throw PasticheFault.Invalid("A put starts with the file's checksum and size.");
        if (header.SizeBytes is < 0 or > PasticheLimits.MaxFileBytes)
            throw PasticheFault.Invalid($"A file may have at most {PasticheLimits.MaxFileBytes >> 30} GiB. Split it.");
        var sum = PasticheFault.Parse(header.Checksum);
        try
        {
            await ReceiveAsync(sum, header.SizeBytes, requestStream, responseStream, cancellation);
            var known = await lookup.AskLeaderAsync([sum], cancellation);
            var replication = new Replication(sum, header.SizeBytes, [network.Self], fetcher, network);
            PutReply Progress() => new() { Holders = { replication.Holders.Select(holder => holder.Name) } };
            await WithProgressAsync(replication.RunAsync([.. known?.Files.SelectMany(file => file.Holders) ?? []], cancellation), responseStream, Progress, cancellation);
            var last = Progress();
            if (last.Holders.Count < Math.Min(PasticheLimits.Copies, network.View.Current.Size))
                last.Warning = $"The file has only {last.Holders.Count} of its copies, because other members are unreachable or run an older fulcrum. The flock makes the rest when it can. See 'crux members'.";
            await responseStream.WriteAsync(last, cancellation);
        }
        catch (InvalidDataException)
        {
            throw PasticheFault.Refused($"The uploaded bytes do not match {sum}, so nothing was stored. Did the file change meanwhile? Try again.");
        }
        catch (IOException problem) when (!cancellation.IsCancellationRequested)
        {
            throw PasticheFault.Refused(problem.Message);
        }
    }

    public override async Task Get(FileRequest request, IServerStreamWriter<FileChunk> responseStream, ServerCallContext context)
    {
        var sum = PasticheFault.Parse(request.Checksum);
        try
        {
            await WithProgressAsync(fetcher.FetchAsync(sum, [], context.CancellationToken), responseStream, () => new FileChunk(), context.CancellationToken);
        }
        catch (IOException problem) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new Status(problem is DiskException ? StatusCode.FailedPrecondition : StatusCode.NotFound, problem.Message));
        }
        await ChunkWriter.SendAsync(store, sum, responseStream, context.CancellationToken);
    }

    public override Task<FileListing> List(ListFilesRequest request, ServerCallContext context) =>
        lookup.ListAsync([.. request.Checksums.Select(PasticheFault.Parse)], context.CancellationToken);

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ContentOf(IAsyncStreamReader<PutRequest> parts, CancellationTokenSource stall)
    {
        while (true)
        {
            stall.CancelAfter(PasticheLimits.StallLimit);
            try
            {
                if (!await parts.MoveNext(stall.Token))
                    yield break;
            }
            catch (Exception problem) when (problem is IOException or OperationCanceledException)
            {
                throw new RpcException(new Status(StatusCode.Aborted, "The upload stalled or was cut off, so nothing was stored. Try again"));
            }
            yield return parts.Current.Data.Memory;
        }
    }

    private async Task ReceiveAsync(Checksum sum, long sizeBytes, IAsyncStreamReader<PutRequest> parts, IServerStreamWriter<PutReply> replies, CancellationToken cancellation)
    {
        var isMissing = !await store.VerifyAsync(sum, cancellation);
        if (isMissing)
            store.DemandRoom(sum, sizeBytes);
        await replies.WriteAsync(new PutReply { SendContent = isMissing }, cancellation);
        if (!isMissing)
            return;
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await store.AddAsync(sum, sizeBytes, ContentOf(parts, stall), cancellation);
    }

    private async Task WithProgressAsync<T>(Task work, IServerStreamWriter<T> replies, Func<T> progress, CancellationToken cancellation)
    {
        while (true)
        {
            await work.WaitAsync(ProgressPeriod, network.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted)
                break;
            await replies.WriteAsync(progress(), cancellation);
        }
        await work;
    }
}
