using System.Buffers;
using System.IO.Pipelines;

namespace Crux.Ingress.Forwarding;

/// <summary>A connection to an instance in HTTP/1, which one request has at a time.</summary>
internal sealed class InstanceConnection(InstanceStream stream) : IDisposable
{
    private const int ReadBytes = 64 << 10;

    // A connection that waits holds no buffer.
    private static readonly StreamPipeReaderOptions Reading = new(
        bufferSize: ReadBytes,
        leaveOpen: true,
        useZeroByteReads: true
    );

    private readonly PipeReader _input = PipeReader.Create(stream, Reading);
    private Task<ReadResult>? _readAhead;

    public InstanceStream Stream => stream;

    /// <summary>For the head of each request.</summary>
    public ArrayBufferWriter<byte> Head { get; private set; } = new();

    public long IdleSinceMs { get; private set; }

    /// <summary>Call it between two requests. It returns when the instance sends a byte or closes, or the connection breaks.</summary>
    public Task WatchAsync(long nowMs)
    {
        const int MaxKeptBytes = 4 << 10;
        Head = Head.Capacity > MaxKeptBytes ? new() : Head;
        IdleSinceMs = nowMs;
        return _readAhead = _input.ReadAsync().AsTask();
    }

    public ValueTask<ReadResult> ReadAsync() =>
        Interlocked.Exchange(ref _readAhead, null) is { } begun ? new(begun) : _input.ReadAsync();

    /// <param name="rest">The part of the last read that is not used yet.</param>
    public void Keep(ReadOnlySequence<byte> rest, bool needsMore) =>
        _input.AdvanceTo(rest.Start, needsMore ? rest.End : rest.Start);

    public void Dispose() => stream.Dispose();
}
