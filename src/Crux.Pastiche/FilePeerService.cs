using Crux.Node.Systems;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Pastiche.Transfers;
using Grpc.Core;

namespace Crux.Pastiche;

/// <summary>Serves files and inventories to other nodes.</summary>
internal sealed class FilePeerService(FileStore store, Fetcher fetcher, HolderTable table, HolderLookup lookup, InventoryDriver inventory) : FilePeer.FilePeerBase
{
    public override Task Read(FileRequest request, IServerStreamWriter<FileChunk> responseStream, ServerCallContext context) =>
        ChunkWriter.SendAsync(store, PasticheFault.Parse(request.Checksum), responseStream, context.CancellationToken);

    public override async Task<KeepReply> Keep(KeepRequest request, ServerCallContext context)
    {
        try
        {
            await fetcher.FetchAsync(PasticheFault.Parse(request.Checksum), request.Sources, context.CancellationToken);
            return new KeepReply();
        }
        catch (IOException problem)
        {
            throw PasticheFault.Refused(problem.Message);
        }
    }

    public override Task<Inventory> Holdings(ListFilesRequest request, ServerCallContext context) =>
        Task.FromResult(inventory.Describe([.. request.Checksums.Select(PasticheFault.Parse)]));

    public override Task<FileListing> Locate(ListFilesRequest request, ServerCallContext context) =>
        Task.FromResult(lookup.ReadTable([.. request.Checksums.Select(PasticheFault.Parse)]));

    // A node accepts reports before it knows that it leads: the reporter ends the call when it follows another leader.
    public override async Task<ReportReply> Report(IAsyncStreamReader<Inventory> requestStream, ServerCallContext context)
    {
        var node = PeerCaller.Of(context);
        try
        {
            await foreach (var report in requestStream.ReadAllAsync(context.CancellationToken))
                table.Set(node, context, report);
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException)
        {
            // A reset is the usual end of this call.
        }
        finally
        {
            table.End(node, context);
        }
        return new ReportReply();
    }
}
