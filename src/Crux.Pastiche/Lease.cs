namespace Crux.Pastiche;

/// <summary>Runs an action the first time that it is disposed.</summary>
internal sealed class Lease(Action release) : IDisposable
{
    private Action? _release = release;

    public void Dispose() => Interlocked.Exchange(ref _release, null)?.Invoke();
}
