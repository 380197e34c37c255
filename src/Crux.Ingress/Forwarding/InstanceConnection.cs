using System.Buffers;
using System.IO.Pipelines;

namespace Crux.Ingress.Forwarding;

/// <summary>A connection to an instance in HTTP/1, which one request has at a time.</summary>
internal sealed class InstanceConnection(InstanceStream stream) : IDisposable
{
    private const int SmallBytes = 2 << 10,
        LargeBytes = 64 << 10;

    // A connection that waits holds only this one.
    private readonly byte[] _small = new byte[SmallBytes];
    private byte[]? _large;
    private ReadOnlyMemory<byte> _unread;
    private bool _needsMore = true,
        _expectsMuch;
    private Task<ReadResult>? _readAhead;

    public InstanceStream Stream => stream;

    /// <summary>For the head of each request.</summary>
    public ArrayBufferWriter<byte> Head { get; private set; } = new();

    public long IdleSinceMs { get; private set; }

    /// <summary>Its pool changes this, under the pool's lock.</summary>
    public PoolState State { get; set; }

    /// <summary>Call it between two requests. It tells the pool when the instance sends a byte or closes, or the connection breaks.</summary>
    public void Watch(ConnectionPool pool, long nowMs)
    {
        const int MaxKeptBytes = 4 << 10;
        Head = Head.Capacity > MaxKeptBytes ? new() : Head;
        IdleSinceMs = nowMs;
        _readAhead = ReceiveAheadAsync(pool);
    }

    /// <summary>The data is valid until <see cref="Keep"/>.</summary>
    public ValueTask<ReadResult> ReadAsync() =>
        Interlocked.Exchange(ref _readAhead, null) is { } begun ? new(begun)
        : _needsMore || _unread.IsEmpty ? new(ReceiveAsync())
        : new(new ReadResult(new(_unread), isCanceled: false, isCompleted: false));

    /// <param name="rest">The part of the last read that is not used yet.</param>
    public void Keep(ReadOnlySequence<byte> rest, bool needsMore)
    {
        _unread = rest.First;
        _needsMore = needsMore;
        if (_unread.IsEmpty && Interlocked.Exchange(ref _large, null) is { } used)
            ArrayPool<byte>.Shared.Return(used);
    }

    public void Dispose() => stream.Dispose();

    // The pool must not await the read too: a task runs only its first waiter on the same thread.
    private async Task<ReadResult> ReceiveAheadAsync(ConnectionPool pool)
    {
        try
        {
            return await ReceiveAsync();
        }
        finally
        {
            pool.NoteStir(this);
        }
    }

    private async Task<ReadResult> ReceiveAsync()
    {
        var kept = _unread.Length;
        if (_expectsMuch && kept == 0)
            _ = await stream.ReadAsync(Memory<byte>.Empty);
        // What is kept is the start of a line, and the parsers refuse a long one.
        if ((_expectsMuch || kept > 0) && (_large?.Length ?? 0) <= kept)
            _large = ArrayPool<byte>.Shared.Rent(Math.Max(LargeBytes, 2 * kept));
        var buffer = _large ?? _small;
        _unread.CopyTo(buffer);
        var count = await stream.ReadAsync(buffer.AsMemory(kept));
        _expectsMuch = count >= SmallBytes;
        _unread = buffer.AsMemory(0, kept + count);
        return new(new(_unread), isCanceled: false, isCompleted: count == 0);
    }
}
