namespace Crux.Plumbing;

/// <summary>Wakes one loop. Any number of calls to <see cref="Set"/> before a wait count as one.</summary>
public sealed class Wakeup(TimeProvider time)
{
    private TaskCompletionSource _signal = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Set() => Volatile.Read(ref _signal).TrySetResult();

    /// <summary>Returns true when woken, or false after <paramref name="limit"/>. The caller must read its state after this, not before.</summary>
    public async Task<bool> WaitAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        await _signal
            .Task.WaitAsync(limit, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        // A signal that is not set stays, or a call of Set that has already read it would be lost.
        if (!_signal.Task.IsCompleted)
            return false;
        Interlocked.Exchange(ref _signal, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        return true;
    }
}
