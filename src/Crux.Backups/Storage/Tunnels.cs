using System.Net.Sockets;
using Crux.Plumbing;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Backups.Storage;

/// <summary>Carries one TCP connection over a call between two nodes.</summary>
internal static class Tunnels
{
    /// <summary>The receiver allocates each message, so it must stay off the large object heap.</summary>
    private const int ChunkBytes = 64 << 10;

    /// <summary>Returns when either side has closed.</summary>
    public static async Task RelayAsync(
        Socket socket,
        IAsyncStreamReader<TunnelPart> from,
        IAsyncStreamWriter<TunnelPart> to,
        Action received,
        CancellationToken cancellationToken
    )
    {
        socket.NoDelay = true;
        await using var stream = new NetworkStream(socket);
        await Loops.UntilFirstEndsAsync(cancellationToken, SendAsync, ReceiveAsync);

        async Task SendAsync(CancellationToken token)
        {
            var buffer = new byte[ChunkBytes];
            while (await stream.ReadAsync(buffer, token) is > 0 and var count)
                await to.WriteAsync(
                    new TunnelPart { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, count)) },
                    token
                );
        }

        async Task ReceiveAsync(CancellationToken token)
        {
            while (await from.MoveNext(token))
            {
                received();
                await stream.WriteAsync(from.Current.Data.Memory, token);
            }
        }
    }
}
