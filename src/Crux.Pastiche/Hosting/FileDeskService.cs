using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Transfers;
using Crux.Services.Hordes;
using Crux.Services.Operator;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Pastiche.Hosting;

/// <summary>Serves <c>crux files</c> and the upload of <c>crux publish</c>.</summary>
internal sealed class FileDeskService(PasticheParts node) : FileDesk.FileDeskBase
{
    /// <summary>How often a caller hears that long work is still going on.</summary>
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromMilliseconds(500);

    private readonly PrivateFileStore _private = new(node.Info);

    public override async Task Put(
        IAsyncStreamReader<PutRequest> requestStream,
        IServerStreamWriter<PutReply> responseStream,
        ServerCallContext context
    )
    {
        var cancellation = context.CancellationToken;
        if (!await requestStream.MoveNext(cancellation) || requestStream.Current.Header is not { } header)
            throw PasticheFault.Invalid("A put starts with the file's checksum and size.");
        if (header.SizeBytes is < 0 or > PasticheLimits.MaxFileBytes)
            throw PasticheFault.Invalid($"A file may have at most {PasticheLimits.MaxFileBytes >> 30} GiB. Split it.");
        var sum = PasticheFault.Parse(header.Checksum);
        var isPrivate = requestStream.Current.IsPrivate;
        using var use = node.Store.Use(sum);
        try
        {
            // An operator of a horde must prove that it has the content, which may be another horde's.
            var needsContent =
                !await node.Verifier.VerifyAsync(sum, cancellation) || CallerHorde.Find(context) is { IsGuest: true };
            using var sink = needsContent ? await node.Intake.OpenAsync(header.SizeBytes, cancellation) : null;
            await responseStream.WriteAsync(new PutReply { SendContent = needsContent }, cancellation);
            if (sink is not null)
                await ReceiveAsync(sum, sink, requestStream, cancellation);
            if (isPrivate)
                await _private.AddAsync(sum, cancellation);
            await StoreAsync(sum, sink, (FileMarks)header.Marks, responseStream, cancellation);
        }
        catch (InvalidDataException)
        {
            throw PasticheFault.Refused(
                $"The uploaded bytes do not match {sum}, so nothing was stored. Did the file change meanwhile? Try again."
            );
        }
        catch (IOException problem) when (!cancellation.IsCancellationRequested)
        {
            throw PasticheFault.Refused(problem.Message);
        }
    }

    public override async Task Fetch(
        FetchRequest request,
        IServerStreamWriter<PutReply> responseStream,
        ServerCallContext context
    )
    {
        var (sum, cancellation) = (PasticheFault.Parse(request.Checksum), context.CancellationToken);
        using var use = node.Store.Use(sum);
        using var incoming = node.Intake.NewFile();
        var download = new UrlDownload(request, incoming, node.Store.NodeName);
        async Task ObtainAsync()
        {
            if (!await TryFetchFromFlockAsync(sum, cancellation))
                await download.RunAsync(sum, cancellation);
        }
        try
        {
            await WithProgressAsync(
                ObtainAsync(),
                responseStream,
                () => new PutReply { DoneBytes = incoming.SizeBytes, SizeBytes = download.SizeBytes },
                cancellation
            );
            await (
                request.IsTemporary
                    ? node.Intake.TryReleaseAsync(sum)
                    : StoreAsync(sum, sink: null, FileMarks.Standalone, responseStream, cancellation)
            );
        }
        catch (IOException problem) when (!cancellation.IsCancellationRequested)
        {
            throw PasticheFault.Refused(problem.Message);
        }
    }

    public override async Task Get(
        FileRequest request,
        IServerStreamWriter<FileChunk> responseStream,
        ServerCallContext context
    )
    {
        var (sum, cancellation) = (PasticheFault.Parse(request.Checksum), context.CancellationToken);
        if (!CallerRole.MayOperate(context))
            await DemandPublicAsync(sum, cancellation);
        using var use = node.Store.Use(sum);
        FileChunk Progress() =>
            new()
            {
                FetchedBytes = node.Fetcher.ProgressOf(sum).DoneBytes,
                ExpectedBytes = node.Fetcher.ProgressOf(sum).SizeBytes,
            };
        try
        {
            await WithProgressAsync(node.Fetcher.FetchAsync(sum, cancellation), responseStream, Progress, cancellation);
            var file = await node.Reader.FindAsync(sum, cancellation);
            await responseStream.WriteAsync(new FileChunk { SizeBytes = file.SizeBytes }, cancellation);
            await using var content = new BlockReader(node.Reader.ReadAsync(sum, 0, file.SizeBytes, cancellation));
            var chunk = new byte[PasticheLimits.ChunkBytes];
            // The message is serialized before the write returns, so the buffer can be used again.
            while (await content.ReadAsync(chunk) is > 0 and var count)
                await responseStream.WriteAsync(
                    new FileChunk { Data = UnsafeByteOperations.UnsafeWrap(chunk.AsMemory(0, count)) },
                    cancellation
                );
        }
        catch (IOException problem) when (!cancellation.IsCancellationRequested)
        {
            throw new RpcException(
                new Status(
                    problem is DiskException ? StatusCode.FailedPrecondition : StatusCode.NotFound,
                    problem.Message
                )
            );
        }
    }

    public override async Task Run(
        FileTask request,
        IServerStreamWriter<TaskProgress> responseStream,
        ServerCallContext context
    )
    {
        var (sum, cancellation) = (PasticheFault.Parse(request.Checksum), context.CancellationToken);
        var listing = await node.Lookup.ListAsync([sum], cancellation);
        var file = listing.Files.FirstOrDefault() ?? new FileLocation();
        var needsNoCopy =
            request.Action == FileAction.Unpin
            || (request.Action is FileAction.Preload or FileAction.Pin && listing.Offering.Count > 0);
        if (file.Holders.Count == 0 && !(needsNoCopy && request.Nodes.Count > 0))
            throw new RpcException(
                new Status(StatusCode.NotFound, $"No reachable node holds {sum}. See 'crux files ls'.")
            );
        if (request.Nodes.Count == 0)
            request.Nodes.Add(file.Holders);
        if (request.Action == FileAction.Remove)
            await DemandUnusedAsync(sum, request, cancellation);
        await responseStream.WriteAsync(
            new TaskProgress { SizeBytes = file.SizeBytes, NodeCount = request.Nodes.Count },
            cancellation
        );
        await foreach (var progress in node.Relay.RunAsync(request, cancellation))
            await responseStream.WriteAsync(progress, cancellation);
    }

    public override Task<FileListing> List(ListFilesRequest request, ServerCallContext context) =>
        node.Lookup.ListAsync([.. request.Checksums.Select(PasticheFault.Parse)], context.CancellationToken);

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ContentOf(
        IAsyncStreamReader<PutRequest> parts,
        CancellationTokenSource stall
    )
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
                throw new RpcException(
                    new Status(
                        StatusCode.Aborted,
                        "The upload stalled or was cut off, so nothing was stored. Try again"
                    )
                );
            }
            yield return parts.Current.Data.Memory;
        }
    }

    private static async Task ReceiveAsync(
        Checksum sum,
        IFileSink sink,
        IAsyncStreamReader<PutRequest> parts,
        CancellationToken cancellation
    )
    {
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using var content = new BlockReader(ContentOf(parts, stall));
        await sink.ReceiveAsync(content.ReadAsync, [], cancellation);
        if (sink.Sum != sum)
            throw new InvalidDataException();
    }

    /// <param name="sink">Null if this node holds the file already.</param>
    private async Task StoreAsync(
        Checksum sum,
        IFileSink? sink,
        FileMarks marks,
        IServerStreamWriter<PutReply> replies,
        CancellationToken cancellation
    )
    {
        Replication? replication = null;
        PutReply Progress() =>
            new()
            {
                SizeBytes = node.Store.Find(sum)?.SizeBytes ?? 0,
                Holders = { replication?.Holders.Select(holder => holder.Name) ?? [] },
            };
        void Started(Replication started) => replication = started;
        var storing = sink?.StoreAsync(marks, Started, cancellation)
            ?? node.Intake.ReplicateAsync(sum, marks, Started, cancellation);
        await WithProgressAsync(storing, replies, Progress, cancellation);
        await replies.WriteAsync(await storing, cancellation);
    }

    private async Task DemandPublicAsync(Checksum sum, CancellationToken cancellation)
    {
        if (await _private.FindAsync(sum, cancellation) is null)
            return;
        // With 'crux files put', an operator has stored the same content for all.
        var listing = await node.Lookup.ListAsync([sum], cancellation);
        if (listing.Files.Any(file => ((FileMarks)file.Marks).HasFlag(FileMarks.Standalone)))
            return;
        const string Reason =
            "This file is part of an image or a shipped folder, so reading it needs the role operate in the flock. Use such a key.";
        throw new RpcException(new Status(StatusCode.PermissionDenied, Reason));
    }

    private async Task<bool> TryFetchFromFlockAsync(Checksum sum, CancellationToken cancellation)
    {
        if ((await node.Lookup.ListAsync([sum], cancellation)).Files.Count == 0)
            return false;
        try
        {
            await node.Fetcher.FetchAsync(sum, cancellation);
            return true;
        }
        catch (IOException problem) when (problem is not DiskException)
        {
            return false;
        }
    }

    // Every holder is asked first, so that a refusal deletes no copy.
    private async Task DemandUnusedAsync(Checksum sum, FileTask task, CancellationToken cancellation)
    {
        if ((await node.Retention.ReadOwnersAsync(cancellation))[sum].FirstOrDefault() is { } owner)
            throw PasticheFault.Refused($"Nothing was removed: the file belongs to {owner}. Remove that first.");
        if (await node.Relay.FindFailuresAsync(new FileTask(task) { DryRun = true }, cancellation) is [var refusal, ..])
            throw PasticheFault.Refused($"Nothing was removed. {refusal.Name}: {refusal.Problem}");
    }

    private async Task WithProgressAsync<T>(
        Task work,
        IServerStreamWriter<T> replies,
        Func<T> progress,
        CancellationToken cancellation
    )
    {
        try
        {
            while (true)
            {
                await work.WaitAsync(ProgressPeriod, node.Network.Time, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (work.IsCompleted)
                    break;
                await replies.WriteAsync(progress(), cancellation);
            }
        }
        finally
        {
            // Also when the caller has gone, since the work uses what the call is about to dispose.
            await work;
        }
    }
}
