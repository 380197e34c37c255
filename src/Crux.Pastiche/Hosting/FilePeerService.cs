using Crux.Node.Systems;
using Crux.Pastiche.Transfers;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Pastiche.Hosting;

/// <summary>Answers other nodes' calls about files.</summary>
internal sealed class FilePeerService(PasticheParts parts) : FilePeer.FilePeerBase
{
    public override async Task<Presence> Confirm(ConfirmRequest request, ServerCallContext context)
    {
        var sum = PasticheFault.Parse(request.Checksum);
        if (
            (request.Verify && !await parts.Verifier.VerifyAsync(sum, context.CancellationToken))
            || parts.Store.Find(sum) is null
        )
            return new Presence();
        await parts.Store.MarkAsync(sum, (FileMarks)request.Marks);
        return new Presence { Held = parts.Store.Find(sum) is { IsLeaving: false } };
    }

    public override async Task<Presence> Import(FileRequest request, ServerCallContext context)
    {
        var sum = PasticheFault.Parse(request.Checksum);
        try
        {
            return new Presence { Held = await parts.Offered.ImportAsync(sum, context.CancellationToken) };
        }
        catch (IOException problem)
        {
            parts.Reporter.NotStored(sum, problem.Message);
            throw PasticheFault.Refused(problem.Message);
        }
    }

    public override async Task Run(
        FileTask request,
        IServerStreamWriter<TaskProgress> responseStream,
        ServerCallContext context
    )
    {
        await foreach (var progress in parts.Relay.RunAsync(request, context.CancellationToken))
            await responseStream.WriteAsync(progress, context.CancellationToken);
    }

    public override Task<JoinReply> Join(JoinRequest request, ServerCallContext context)
    {
        var node = new Holder(request.Node ?? new Holder()) { NodeId = PeerCaller.Of(context).ToString() };
        return Task.FromResult(
            new JoinReply { Neighbours = { parts.Tracker.Join(PasticheFault.Parse(request.Checksum), node) } }
        );
    }

    public override async Task<KeepReply> Keep(KeepRequest request, ServerCallContext context)
    {
        try
        {
            await parts.Fetcher.KeepAsync(request, context.CancellationToken);
            return new KeepReply();
        }
        catch (IOException problem)
        {
            throw PasticheFault.Refused(problem.Message);
        }
    }

    public override Task Relay(
        IAsyncStreamReader<PutRequest> requestStream,
        IServerStreamWriter<PutReply> responseStream,
        ServerCallContext context
    ) => new RelayReceiver(requestStream, responseStream, parts.Intake).RunAsync(context.CancellationToken);

    public override async Task Read(
        RangeRequest request,
        IServerStreamWriter<FileChunk> responseStream,
        ServerCallContext context
    )
    {
        var sum = PasticheFault.Parse(request.Checksum);
        if (
            parts.Store.Find(sum) is not { } file
            || request.Offset < 0
            || request.SizeBytes < 0
            || request.SizeBytes > file.SizeBytes - request.Offset
        )
            throw PasticheFault.Refused($"Node {parts.Store.NodeName} does not hold that range of {sum}.");
        try
        {
            await using var content = new BlockReader(
                parts.Reader.ReadAsync(sum, request.Offset, request.SizeBytes, context.CancellationToken)
            );
            var chunk = new byte[PasticheLimits.ChunkBytes];
            while (await content.ReadAsync(chunk) is > 0 and var count)
                await responseStream.WriteAsync(
                    new FileChunk { Data = ByteString.CopyFrom(chunk, 0, count) },
                    context.CancellationToken
                );
        }
        catch (IOException problem)
        {
            throw PasticheFault.Refused(problem.Message);
        }
    }

    public override Task<Inventory> Holdings(ListFilesRequest request, ServerCallContext context) =>
        Task.FromResult(parts.Inventory.Describe([.. request.Checksums.Select(PasticheFault.Parse)]));

    public override Task<FileListing> Locate(ListFilesRequest request, ServerCallContext context) =>
        Task.FromResult(parts.Lookup.ReadTable([.. request.Checksums.Select(PasticheFault.Parse)]));

    public override async Task<AuditReply> Audit(AuditRequest request, ServerCallContext context) =>
        new(await parts.Audit.AnswerAsync(context.CancellationToken)) { RepairWarning = parts.Repair.Warning ?? "" };

    // A node accepts reports before it knows that it leads: the reporter ends the call when it follows another leader.
    public override async Task<ReportReply> Report(
        IAsyncStreamReader<Inventory> requestStream,
        ServerCallContext context
    )
    {
        var node = PeerCaller.Of(context);
        try
        {
            await foreach (var report in requestStream.ReadAllAsync(context.CancellationToken))
                parts.Table.Set(node, context, report);
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException)
        {
            // A reset is the usual end of this call.
        }
        finally
        {
            parts.Table.End(node, context);
        }
        return new ReportReply();
    }
}
