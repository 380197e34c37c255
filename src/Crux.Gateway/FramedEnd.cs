using System.Buffers.Binary;
using System.Net.Sockets;

namespace Crux.Gateway;

/// <summary>A connection that travels in parts, each after its length. So its end leaves the carrier open for another.</summary>
/// <param name="reuse">Gets the carrier if both directions have ended in good order; otherwise that is closed. Null leaves it to the caller.</param>
public sealed class FramedEnd(SocketEnd carrier, Action<SocketEnd>? reuse = null) : ConnectionEnd
{
    private readonly Lock _gate = new();
    private readonly byte[] _readHead = new byte[sizeof(int)],
        _writeHead = new byte[sizeof(int)];
    private int _unread;
    private volatile bool _isWritingEnd;
    private bool _hasReadEnd,
        _hasWrittenEnd,
        _isReset,
        _isClosed;

    public override void Reset()
    {
        lock (_gate)
        {
            // The carrier may be another connection's by now.
            if (_isClosed)
                return;
            _isReset = true;
            carrier.Reset();
        }
    }

    // After its end the peer sends nothing until it has read this side's. So a readable carrier has been closed.
    internal override bool HasPeerLeft()
    {
        try
        {
            return carrier.HasPeerLeft()
                || (_hasReadEnd && carrier.Socket.Poll(TimeSpan.Zero, SelectMode.SelectRead) && !_isWritingEnd);
        }
        catch (Exception problem) when (IsBreak(problem))
        {
            return true;
        }
    }

    protected override void Close()
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            _isClosed = true;
        }
        if (_hasReadEnd && _hasWrittenEnd && !_isReset)
            reuse?.Invoke(carrier);
        else if (reuse is not null)
            carrier.Dispose();
    }

    protected override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (_unread == 0 && !_hasReadEnd)
        {
            await carrier.ReceiveAsync(Memory<byte>.Empty, cancellationToken);
            for (var got = 0; got < _readHead.Length; )
                got += await ReceiveSomeAsync(_readHead.AsMemory(got), cancellationToken);
            _unread = BinaryPrimitives.ReadInt32LittleEndian(_readHead);
            _hasReadEnd = _unread >= 0 ? _unread == 0 : throw new IOException("A part has a negative length.");
        }
        if (buffer.IsEmpty || _hasReadEnd)
            return 0;
        var count = await ReceiveSomeAsync(buffer[..Math.Min(buffer.Length, _unread)], cancellationToken);
        _unread -= count;
        return count;
    }

    protected override async ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        _isWritingEnd = data.IsEmpty;
        BinaryPrimitives.WriteInt32LittleEndian(_writeHead, data.Length);
        await carrier.SendAsync(_writeHead, data, cancellationToken);
        _hasWrittenEnd = data.IsEmpty;
    }

    private async ValueTask<int> ReceiveSomeAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
        await carrier.ReceiveAsync(buffer, cancellationToken) is > 0 and var count
            ? count
            : throw new IOException("The connection was reset.");
}
