namespace Crux.Pastiche;

/// <summary>Wakes everybody who waits for the next change. Take <see cref="Next"/> before reading the state, so that no change is missed.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ChangeSignal
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Next => Volatile.Read(ref _next).Task;

    public void Raise() => Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
