using System.Net.Security;
using System.Net.Sockets;
using Crux.Launcher.Protocol;

namespace Crux.Gateway;

/// <summary>A TCP connection, with or without TLS. It owns its socket.</summary>
public sealed class SocketEnd(Socket socket) : ConnectionEnd
{
    private const int KeepAliveSeconds = 60,
        HalfOpenProbeSeconds = 5;

    /// <summary>After so many reads that did not wait, other connections get their turn.</summary>
    private const int MaxReadsInARow = 16;

    private RecordStream? _records;
    private SslStream? _tls;
    private long _usedMs = Environment.TickCount64;
    private volatile bool _awaitsAnswer;
    private volatile bool _awaitsLastResponse;
    private bool _isProbed;
    private int _readsInARow;

    internal Socket Socket => socket;

    internal SslStream Tls => _tls ?? throw new InvalidOperationException("The connection has no TLS.");

    /// <summary>Whether the other side has ended its direction.</summary>
    internal bool HasPeerEnded { get; private set; }

    /// <summary>Whether the other side is a stopping instance. Its next HTTP response then asks the caller to close.</summary>
    internal bool IsDraining { get; set; }

    /// <summary>Whether the connection speaks HTTP/1.1; null until its first bytes decide that. Nothing else is ever edited.</summary>
    internal bool? IsHttp { get; set; }

    /// <inheritdoc/>
    public override void Reset() => socket.Close(timeout: 0);

    /// <inheritdoc/>
    internal override bool HasPeerLeft()
    {
        try
        {
            // A peer that has closed looks like one that has only ended its direction, until its kernel refuses a probe.
            if (HasPeerEnded && !_isProbed)
            {
                _isProbed = true;
                Probe(HalfOpenProbeSeconds);
            }
            return socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is not 0;
        }
        catch (Exception problem) when (IsBreak(problem))
        {
            return true;
        }
    }

    /// <summary>Whether the other side has sent last, and nothing has moved since.</summary>
    internal bool IsIdleFor(TimeSpan time) =>
        !_awaitsAnswer && Environment.TickCount64 - Volatile.Read(ref _usedMs) >= time.TotalMilliseconds;

    /// <summary>Puts TLS on the connected socket. The caller does the handshake.</summary>
    public SslStream Encrypt()
    {
        socket.NoDelay = true;
        Probe(KeepAliveSeconds);
        return _tls = new SslStream(_records = new RecordStream(socket));
    }

    /// <summary>As <see cref="ConnectionEnd.ReadAsync"/>.</summary>
    internal async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var reading = _tls?.ReadAsync(buffer, cancellationToken) ?? socket.ReceiveAsync(buffer, cancellationToken);
        _readsInARow = reading.IsCompleted ? _readsInARow + 1 : 0;
        var count = await reading;
        var total = count;
        while (count > 0 && total < buffer.Length && _records is { HasRecord: true })
            total += count = await Tls.ReadAsync(buffer[total..], cancellationToken);
        // This thread may be the one that waits for the events of many sockets.
        if (_readsInARow == MaxReadsInARow)
        {
            _readsInARow = 0;
            await Task.Yield();
        }
        return total;
    }

    /// <summary>Sends both, under TLS with one system call.</summary>
    internal async ValueTask SendAsync(
        ReadOnlyMemory<byte> head,
        ReadOnlyMemory<byte> data,
        CancellationToken cancellationToken
    )
    {
        if (_tls is null)
        {
            while (!head.IsEmpty)
                head = head[await socket.SendAsync(head, cancellationToken)..];
            while (!data.IsEmpty)
                data = data[await socket.SendAsync(data, cancellationToken)..];
            return;
        }
        _records!.BeginBatch(head.Length + data.Length);
        if (!head.IsEmpty)
            await _tls.WriteAsync(head, cancellationToken);
        if (!data.IsEmpty)
            await _tls.WriteAsync(data, cancellationToken);
        await _records.SendBatchAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override void Close()
    {
        _tls?.Dispose();
        _records?.Dispose();
        socket.Dispose();
    }

    /// <inheritdoc/>
    protected override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var count = await ReceiveAsync(buffer, cancellationToken);
        HasPeerEnded = count == 0 && !buffer.IsEmpty;
        if (count > 0 && _awaitsLastResponse)
        {
            _awaitsLastResponse = false;
            HttpKeepAlive.TryEnd(buffer.Span[..count]);
        }
        NoteUse(awaitsAnswer: false);
        return count;
    }

    /// <inheritdoc/>
    protected override async ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        NoteUse(awaitsAnswer: true);
        IsHttp ??= HttpKeepAlive.IsRequest(data.Span);
        if (IsDraining && IsHttp is true && HttpKeepAlive.IsRequest(data.Span))
            _awaitsLastResponse = true;
        if (!data.IsEmpty)
            await SendAsync(default, data, cancellationToken);
        else if (_tls is not null)
            await _tls.ShutdownAsync();
        else
            socket.Shutdown(SocketShutdown.Send);
    }

    private void Probe(int afterSeconds)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, afterSeconds);
    }

    private void NoteUse(bool awaitsAnswer)
    {
        _awaitsAnswer = awaitsAnswer;
        Volatile.Write(ref _usedMs, Environment.TickCount64);
    }
}
