using Crux.Listening;

namespace Crux.Pastiche;

/// <summary>Delays its callers, in order, so that together they stay below a rate.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="bytesPerSecond">Null for no limit.</param>
internal sealed class RateLimit(long? bytesPerSecond, TimeProvider time)
{
    /// <summary>How much idle time may be made up for in a burst.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly long _started = time.GetTimestamp();
    private Allowance? _bytes;

    public bool IsLimited => bytesPerSecond is not null;

    public Task WaitAsync(int bytes, CancellationToken cancellationToken) =>
        Take(bytes, time.GetElapsedTime(_started)) is { Ticks: > 0 } wait
            ? Task.Delay(wait, time, cancellationToken)
            : Task.CompletedTask;

    /// <summary>Books the bytes, and returns how long their sender has to wait.</summary>
    public TimeSpan Take(int bytes, TimeSpan now)
    {
        if (bytesPerSecond is not { } rate)
            return TimeSpan.Zero;
        lock (_gate)
        {
            if (_bytes is null)
            {
                // Nothing is saved up at the start.
                _bytes = new(Burst.TotalSeconds * rate, rate, TimeSpan.Zero);
                _bytes.Take(Burst.TotalSeconds * rate, TimeSpan.Zero);
            }
            return TimeSpan.FromSeconds(-_bytes.Take(bytes, now) / rate);
        }
    }
}
