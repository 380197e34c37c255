namespace Crux.Plumbing;

/// <summary>Wakes everybody who waits for the next change. Take <see cref="Next"/> before reading the state, so that no change is missed.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class ChangeSignal
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Next => Volatile.Read(ref _next).Task;

    /// <summary>Waits for <paramref name="change"/>, but no longer than <paramref name="limit"/>.</summary>
    public static async Task WaitAsync(
        Task change,
        TimeSpan limit,
        MonotonicClock clock,
        CancellationToken cancellationToken
    )
    {
        await change
            .WaitAsync(limit, clock.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    public void Raise() =>
        Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
