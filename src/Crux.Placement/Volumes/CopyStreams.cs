using Crux.Picket.Volumes;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Volumes;

/// <summary>Carries bytes between a program and a call. If a program's socket fails, it has exited, and its exit code tells why.</summary>
internal static class CopyStreams
{
    /// <summary>The receiver allocates each message, so it must stay off the large object heap.</summary>
    private const int ChunkBytes = 64 << 10;

    /// <summary>So many chunks may go out together. Only a flush waits for the receiver.</summary>
    private const int ChunksPerFlush = 4;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    /// <summary>Until the program's output ends.</summary>
    public static async Task SendAsync(
        VolumeProcess from,
        IAsyncStreamWriter<CopyPart> to,
        Action sent,
        CancellationToken cancellationToken
    )
    {
        var buffer = new byte[ChunkBytes];
        for (var chunks = 1L; await ReadAsync(from, buffer, cancellationToken) is > 0 and var count; chunks++)
        {
            to.WriteOptions = chunks % ChunksPerFlush != 0 && from.HasOutput ? Buffered : null;
            await to.WriteAsync(
                new CopyPart { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, count)) },
                cancellationToken
            );
            sent();
        }
    }

    /// <summary>0 at the end of the output.</summary>
    public static async ValueTask<int> ReadAsync(
        VolumeProcess from,
        Memory<byte> buffer,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await from.Stream.ReadAsync(buffer, cancellationToken);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>False if the program has closed its input.</summary>
    public static async ValueTask<bool> TryWriteAsync(
        VolumeProcess to,
        ReadOnlyMemory<byte> data,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await to.Stream.WriteAsync(data, cancellationToken);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
