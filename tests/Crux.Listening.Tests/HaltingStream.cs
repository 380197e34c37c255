using System.Net.Sockets;

namespace Crux.Listening.Tests;

/// <summary>A TLS client's wire that halts in the middle of the handshake: its second write holds the certificates.</summary>
internal sealed class HaltingStream(Socket socket, Func<Task> beforeSecondWrite) : NetworkStream(socket, ownsSocket: true)
{
    private int _writes;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (++_writes == 2)
            await beforeSecondWrite();
        await base.WriteAsync(buffer, cancellationToken);
    }
}
