using Crux.Pastiche.Cache;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Pastiche.Transfers;

/// <summary>Sends a cached file down a gRPC stream.</summary>
internal static class ChunkWriter
{
    /// <exception cref="RpcException">NOT_FOUND: there is no copy. DATA_LOSS: it was damaged.</exception>
    public static async Task SendAsync(FileStore store, Checksum sum, IServerStreamWriter<FileChunk> chunks, CancellationToken cancellationToken)
    {
        await using var file = store.Open(sum) ?? throw new RpcException(new Status(StatusCode.NotFound, "It has no copy."));
        await chunks.WriteAsync(new FileChunk { SizeBytes = file.Length }, cancellationToken);
        try
        {
            // The message is serialized before the write returns, so the buffer needs no copy.
            await foreach (var chunk in store.ReadAsync(sum, file, cancellationToken))
                await chunks.WriteAsync(new FileChunk { Data = UnsafeByteOperations.UnsafeWrap(chunk) }, cancellationToken);
        }
        catch (InvalidDataException problem)
        {
            throw new RpcException(new Status(StatusCode.DataLoss, problem.Message));
        }
    }
}
