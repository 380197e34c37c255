namespace Crux.Client.Hosting;

/// <summary>Whether one listener serves, drains or ends its streams. Thread-safe.</summary>
internal sealed class ServingState : IDisposable
{
    /// <summary>A handler that has not returned after this many waits is left to the host's own time limit.</summary>
    private const int MaxWaits = 10;

    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan HostReserve = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongestRest = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _ending = new();
    private ITimer? _end;
    private int _streams;
    private bool _isDisposed;
    private volatile bool _isUnhealthy;

    public ServingState() => (Stopping, Ending) = (_stopping.Token, _ending.Token);

    /// <summary>Raised when <see cref="IsDown"/> may have changed.</summary>
    public event Action? Changed;

    /// <summary>Cancelled when the drain begins.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Cancelled when the grace period is over and the streams that are still open must end.</summary>
    public CancellationToken Ending { get; }

    /// <summary>Whether <c>grpc.health.v1</c> says NOT_SERVING regardless of the health checks.</summary>
    public bool IsDown => _isUnhealthy || Stopping.IsCancellationRequested;

    /// <summary>Takes the status from a heartbeat of a service that has no health checks.</summary>
    public void Report(ServiceStatus status)
    {
        _isUnhealthy = status is not (ServiceStatus.Serving or ServiceStatus.Degraded);
        Changed?.Invoke();
    }

    public void BeginDrain()
    {
        Cancel(_stopping);
        Changed?.Invoke();
    }

    /// <summary>The time from the start of a stop until open streams end. The host resets them at its own timeout, so they must end before that.</summary>
    public static TimeSpan StreamLimit(TimeSpan drainGrace, TimeSpan streamGrace, TimeSpan hostTimeout)
    {
        var limit =
            hostTimeout == Timeout.InfiniteTimeSpan || streamGrace < hostTimeout - HostReserve
                ? streamGrace
                : hostTimeout - HostReserve;
        return limit > drainGrace ? limit : drainGrace;
    }

    /// <summary>
    /// Waits for the open streams, and ends those that outlast <paramref name="rest"/>. It then waits until their status is on
    /// its way: a client that is still sending loses the status if the connection closes right after it.
    /// </summary>
    public async Task EndStreamsAsync(TimeSpan rest, CancellationToken cancellationToken)
    {
        while (rest > TimeSpan.Zero && Volatile.Read(ref _streams) > 0 && !cancellationToken.IsCancellationRequested)
        {
            var start = TimeProvider.System.GetTimestamp();
            await Task.Delay(rest < Linger ? rest : Linger, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            rest -= TimeProvider.System.GetElapsedTime(start);
        }
        // For a stream that begins before the listener closes.
        if (rest > TimeSpan.Zero)
        {
            lock (_lock)
                _end ??= TimeProvider.System.CreateTimer(
                    _ => Cancel(_ending),
                    null,
                    rest < LongestRest ? rest : LongestRest,
                    Timeout.InfiniteTimeSpan
                );
            return;
        }
        var hasStreams = Volatile.Read(ref _streams) > 0;
        Cancel(_ending);
        for (var waits = 0; hasStreams && waits < MaxWaits; waits++)
        {
            hasStreams = Volatile.Read(ref _streams) > 0;
            await Task.Delay(Linger, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Counts a stream in (1) or out (-1).</summary>
    public void CountStream(int change) => Interlocked.Add(ref _streams, change);

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _end?.Dispose();
            _stopping.Dispose();
            _ending.Dispose();
        }
    }

    // The handlers' callbacks run on other threads, so that none can delay the stop or fail it.
    private void Cancel(CancellationTokenSource source)
    {
        lock (_lock)
            _ = _isDisposed ? null : source.CancelAsync();
    }
}
