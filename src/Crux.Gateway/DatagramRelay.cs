using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Crux.Gateway;

/// <summary>Passes the datagrams of an IPv6 socket on to one IPv4 address, and the answers back. Each client has a socket of its own there.</summary>
/// <param name="dropped">Called for each datagram of a client for which there is no room.</param>
internal sealed class DatagramRelay(Socket listener, IPEndPoint target, Action dropped)
{
    private const int MaxClients = 4_096;

    /// <summary>A client is forgotten when nothing has passed in either direction for this long.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(90);

    private readonly ConcurrentDictionary<EndPoint, (Socket Socket, CancellationTokenSource Idle)> _clients = [];

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var buffer = new byte[ushort.MaxValue];
        var anyone = new IPEndPoint(IPAddress.IPv6Any, 0);
        while (true)
        {
            try
            {
                var received = await listener.ReceiveFromAsync(buffer, anyone, cancellationToken);
                if (
                    !_clients.TryGetValue(received.RemoteEndPoint, out var client)
                    && !TryAdd(received.RemoteEndPoint, out client, cancellationToken)
                )
                    continue;
                client.Idle.CancelAfter(IdleLimit);
                await client.Socket.SendAsync(buffer.AsMemory(0, received.ReceivedBytes), cancellationToken);
            }
            catch (Exception problem)
                when (problem is SocketException or ObjectDisposedException && !listener.SafeHandle.IsClosed)
            {
                // Nothing listens at the target, or the client has just been forgotten. UDP may lose a datagram.
            }
        }
    }

    private bool TryAdd(
        EndPoint address,
        out (Socket Socket, CancellationTokenSource Idle) client,
        CancellationToken cancellationToken
    )
    {
        client = default;
        if (_clients.Count >= MaxClients)
        {
            dropped();
            return false;
        }
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var idle = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _clients[address] = client = (socket, idle);
        _ = AnswerAsync(address, socket, idle);
        return true;
    }

    private async Task AnswerAsync(EndPoint address, Socket socket, CancellationTokenSource idle)
    {
        try
        {
            socket.Connect(target);
            while (true)
            {
                // A waiting client holds no buffer.
                await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, idle.Token);
                using var buffer = MemoryPool<byte>.Shared.Rent(ushort.MaxValue);
                var count = await socket.ReceiveAsync(buffer.Memory, idle.Token);
                idle.CancelAfter(IdleLimit);
                await listener.SendToAsync(buffer.Memory[..count], address, idle.Token);
            }
        }
        catch (Exception problem)
            when (problem is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The client's next datagram gets a new socket.
        }
        finally
        {
            _clients.TryRemove(address, out _);
            socket.Dispose();
            idle.Dispose();
        }
    }
}
