using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Crux.Listening.Tests;

/// <summary>A connection whose caller reads nothing, with more said to it than the kernel takes: its disposal waits until it is aborted, or the caller has gone.</summary>
internal sealed class UnreadConnection(ConnectionContext accepted, Socket caller) : IDisposable
{
    private const int KernelBytes = 4096, SaidBytes = 1 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>The server's end.</summary>
    public ConnectionContext Accepted => accepted;

    public static async Task<UnreadConnection> OpenAsync(CancellationToken cancellationToken)
    {
        var transport = new BoundedTransport(Options.Create(new SocketTransportOptions { MaxWriteBufferSize = null }), NullLoggerFactory.Instance);
        await using var listener = await transport.BindAsync(new BoundedEndPoint(new(IPAddress.Loopback, 0), new(1)), cancellationToken);
        var caller = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = KernelBytes };
        await caller.ConnectAsync(listener.EndPoint, cancellationToken);
        var accepted = (await listener.AcceptAsync(cancellationToken))!;
        accepted.Features.Get<IConnectionSocketFeature>()!.Socket.SendBufferSize = KernelBytes;
        await accepted.Transport.Output.WriteAsync(new byte[SaidBytes], cancellationToken);
        return new(accepted, caller);
    }

    /// <summary>Does what Kestrel does when it is done with it; ends when the socket is closed.</summary>
    /// <exception cref="TimeoutException">Nobody closed it.</exception>
    public Task CloseAsync(CancellationToken cancellationToken) => accepted.DisposeAsync().AsTask().WaitAsync(Patience, cancellationToken);

    public void Dispose() => caller.Dispose();
}
