using System.Diagnostics;
using Grpc.Core;

namespace Crux.Services;

/// <summary>
/// Writes a stream whose messages may come in bursts, as a voter's do during a large apply. A packet costs more than a message,
/// so a burst goes out in few of them. A single message goes out at once.
/// </summary>
internal sealed class BurstWriter<T>(IServerStreamWriter<T> stream)
{
    /// <summary>So many flushes that each follow the last within <see cref="Gap"/> are a burst.</summary>
    private const int MinFlushes = 8;

    private static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(10),
        Pause = TimeSpan.FromMilliseconds(25);

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    private long _flushedAt;
    private int _quickFlushes;
    private bool _isBuffering;

    /// <summary>Call it when a message is ready. In a burst it lets further ones gather.</summary>
    public Task GatherAsync(CancellationToken cancellationToken)
    {
        if (_isBuffering)
            return Task.CompletedTask;
        _quickFlushes = Stopwatch.GetElapsedTime(_flushedAt) < Gap ? Math.Min(_quickFlushes + 1, MinFlushes) : 0;
        return _quickFlushes < MinFlushes ? Task.CompletedTask : Task.Delay(Pause, cancellationToken);
    }

    /// <param name="hasMore">Whether another message is ready. This one is then sent with it.</param>
    public async Task WriteAsync(T message, bool hasMore, CancellationToken cancellationToken)
    {
        _isBuffering = hasMore;
        stream.WriteOptions = hasMore ? Buffered : null;
        await stream.WriteAsync(message, cancellationToken);
        _flushedAt = Stopwatch.GetTimestamp();
    }
}
