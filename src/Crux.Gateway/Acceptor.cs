using System.Net;
using System.Net.Sockets;

namespace Crux.Gateway;

/// <summary>A listening TCP socket that serves each connection in a task of its own.</summary>
public sealed class Acceptor : IDisposable
{
    /// <summary>The name under which the gateway counts the connections that it has no room for.</summary>
    public const string ConnectionLimit = "gateway-connections";

    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(50);

    private readonly Socket _socket;
    private int _open;

    /// <summary>Listens.</summary>
    /// <exception cref="SocketException">The address is in use, or needs privileges.</exception>
    public Acceptor(IPEndPoint address)
        : this(Listen(address)) { }

    public Acceptor(Socket listener) => _socket = listener;

    /// <summary>Where it listens.</summary>
    public IPEndPoint Address => field ??= (IPEndPoint)_socket.LocalEndPoint!;

    /// <summary>Gets 1 when a connection is accepted, and -1 when it has ended.</summary>
    public Action<int>? Counted { get; init; }

    /// <summary>Called for each connection beyond the limit.</summary>
    public Action? Dropped { get; init; }

    /// <summary>Accepts until it is disposed or cancelled. Open connections go on after that. One beyond <paramref name="maxOpen"/> is reset.</summary>
    public async Task RunAsync(int maxOpen, Func<Socket, Task> serve, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var connection = await _socket.AcceptAsync(cancellationToken);
                Counted?.Invoke(1);
                _ = Task.Run(() => ServeAsync(connection, maxOpen, serve), CancellationToken.None);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // Out of descriptors, or just disposed.
                await Task.Delay(FailurePause, cancellationToken);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    /// <exception cref="SocketException">The address is in use, or needs privileges.</exception>
    internal static Socket Listen(IPEndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(address);
            socket.Listen();
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task ServeAsync(Socket connection, int maxOpen, Func<Socket, Task> serve)
    {
        try
        {
            if (Interlocked.Increment(ref _open) > maxOpen)
            {
                Dropped?.Invoke();
                return;
            }
            // A listener from another process is marked as non-blocking. Its connections inherit that, and no stream takes those.
            connection.Blocking = true;
            await serve(connection);
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            // It concerns only this connection.
        }
        finally
        {
            Interlocked.Decrement(ref _open);
            // Does nothing if it was closed in good order.
            connection.Close(timeout: 0);
            Counted?.Invoke(-1);
        }
    }
}
