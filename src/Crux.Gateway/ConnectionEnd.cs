using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;

namespace Crux.Gateway;

/// <summary>One side of a proxied TCP connection. Its two directions end separately.</summary>
public abstract class ConnectionEnd : IDisposable
{
    /// <summary>A direction holds such a buffer only while data moves.</summary>
    internal const int BufferBytes = 128 << 10;

    /// <summary>Raised when it is disposed.</summary>
    internal event Action? Ended;

    /// <summary>Whether a connection failed in one of the ways that a network allows.</summary>
    public static bool IsBreak(Exception problem) =>
        problem
            is IOException
                or SocketException
                or AuthenticationException
                or RpcException
                or OperationCanceledException
                or InvalidOperationException;

    /// <summary>Copies both ways until both have ended. If one breaks, both sides are reset and the result is false.</summary>
    public async Task<bool> JoinAsync(ConnectionEnd other, CancellationToken cancellationToken)
    {
        using var splice = new Splice(this, other, cancellationToken);
        return await splice.RunAsync();
    }

    /// <summary>Ends both directions so that the peer sees an error.</summary>
    public virtual void Reset() { }

    /// <inheritdoc/>
    public void Dispose()
    {
        // First, so that nobody resets what it has given back.
        Interlocked.Exchange(ref Ended, null)?.Invoke();
        Close();
        GC.SuppressFinalize(this);
    }

    /// <summary>For a caller that makes its own use of the bytes. See <see cref="ReadAsync"/>.</summary>
    public ValueTask<int> TakeAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
        ReadAsync(buffer, cancellationToken);

    /// <summary>See <see cref="WriteAsync"/>.</summary>
    public ValueTask GiveAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) =>
        WriteAsync(data, cancellationToken);

    /// <summary>Whether the peer has reset the connection or has vanished. It is asked while no read is under way to notice that.</summary>
    internal virtual bool HasPeerLeft() => false;

    /// <summary>Frees what it holds.</summary>
    protected virtual void Close() { }

    /// <summary>Returns 0 at the end. With an empty buffer it waits until there is something to read.</summary>
    protected abstract ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken);

    /// <summary>Empty data ends this direction.</summary>
    protected abstract ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken);
}
