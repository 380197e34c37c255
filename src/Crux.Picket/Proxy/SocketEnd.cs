using System.Net.Security;
using System.Net.Sockets;

namespace Crux.Picket.Proxy;

/// <summary>A TCP connection, with or without TLS. It owns its socket.</summary>
public sealed class SocketEnd(Socket socket) : ConnectionEnd, IDisposable
{
    private const int KeepAliveSeconds = 60;

    private RecordStream? _records;
    private SslStream? _tls;

    internal event Action? Disposed;

    internal Socket Socket => socket;

    /// <inheritdoc/>
    public override void Reset() => socket.Close(timeout: 0);

    /// <inheritdoc/>
    public void Dispose()
    {
        _tls?.Dispose();
        _records?.Dispose();
        socket.Dispose();
        Disposed?.Invoke();
    }

    /// <summary>Puts TLS on the connected socket. The caller does the handshake.</summary>
    internal SslStream Encrypt()
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        return _tls = new SslStream(_records = new RecordStream(socket));
    }

    /// <inheritdoc/>
    protected override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (_tls is null)
            return await socket.ReceiveAsync(buffer, cancellationToken);
        int total = 0, count;
        do
            total += count = await _tls.ReadAsync(buffer[total..], cancellationToken);
        while (count > 0 && total < buffer.Length && _records!.HasRecord);
        return total;
    }

    /// <inheritdoc/>
    protected override async ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        if (_tls is not null)
        {
            _records!.BeginBatch();
            await (data.IsEmpty ? new ValueTask(_tls.ShutdownAsync()) : _tls.WriteAsync(data, cancellationToken));
            await _records.SendBatchAsync(cancellationToken);
            return;
        }
        if (data.IsEmpty)
            socket.Shutdown(SocketShutdown.Send);
        while (!data.IsEmpty)
            data = data[await socket.SendAsync(data, cancellationToken)..];
    }
}
