using System.Buffers;
using System.Net.Sockets;

namespace Crux.Gateway;

/// <summary>The socket under TLS. <c>SslStream</c> makes one system call for each record of 16 KiB, and this makes one for many.</summary>
internal sealed class RecordStream(Socket socket) : NetworkStream(socket, ownsSocket: false)
{
    private const int SpareBytes = 1 << 10,
        FirstBytes = 1 << 10,
        MaxRecordBytes = 17 << 10;

    // A read that may wait long fills this. That saves a short message a second system call.
    private readonly byte[] _first = new byte[FirstBytes];
    private byte[]? _received,
        _batch;
    private Memory<byte> _unread;
    private int _batched;

    /// <summary>Whether a further record has arrived in full.</summary>
    public bool HasRecord => _unread.Length > MaxRecordBytes;

    /// <summary>Collects the records of one buffer, until <see cref="SendBatchAsync"/>.</summary>
    public void BeginBatch(int plainBytes) =>
        (_batch, _batched) = (ArrayPool<byte>.Shared.Rent(plainBytes + SpareBytes), 0);

    public async ValueTask SendBatchAsync(CancellationToken cancellationToken)
    {
        var batch = Interlocked.Exchange(ref _batch, null)!;
        await base.WriteAsync(batch.AsMemory(0, _batched), cancellationToken);
        ArrayPool<byte>.Shared.Return(batch);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_batch is null)
            return base.WriteAsync(buffer, cancellationToken);
        // A peer may ask for small records, and each has its overhead.
        if (_batched + buffer.Length > _batch.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(2 * (_batched + buffer.Length));
            _batch.AsSpan(0, _batched).CopyTo(larger);
            _batch = larger;
        }
        buffer.CopyTo(_batch.AsMemory(_batched));
        _batched += buffer.Length;
        return ValueTask.CompletedTask;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty)
        {
            if (buffer.IsEmpty)
            {
                _unread = _first.AsMemory(0, await base.ReadAsync(_first, cancellationToken));
                return 0;
            }
            _received = ArrayPool<byte>.Shared.Rent(ConnectionEnd.BufferBytes);
            // SslStream would take this for a regular end, which anybody on the network could then fake.
            if ((_unread = _received.AsMemory(0, await base.ReadAsync(_received, cancellationToken))).IsEmpty)
                throw new IOException("The other side closed the connection.");
        }
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        if ((_unread = _unread[count..]).IsEmpty && _received is not null)
        {
            ArrayPool<byte>.Shared.Return(_received);
            (_received, _unread) = (null, default);
        }
        return count;
    }
}
