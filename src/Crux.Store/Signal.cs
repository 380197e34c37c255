namespace Crux.Store;

/// <summary>Wakes those who wait for a change. Take <see cref="Next"/> before you look at the state, so that no change is missed.</summary>
internal sealed class Signal
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Next => Volatile.Read(ref _next).Task;

    /// <summary>Waits for <paramref name="change"/>, but no longer than <paramref name="limit"/>.</summary>
    public static async Task WaitAsync(Task change, TimeSpan limit, MonotonicClock clock, CancellationToken cancellationToken)
    {
        await change.WaitAsync(limit, clock.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    public void Raise() => Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
