namespace Crux.Ingress.Forwarding;

/// <summary>Calls back once when an exchange has moved no byte for its time-out.</summary>
/// <remarks>Thread-safe. Moving a byte costs no change of a timer.</remarks>
internal sealed class IdleTimer : IDisposable
{
    private readonly ITimer _timer;
    private readonly Action _expire;
    private long _movedMs = Environment.TickCount64,
        _timeoutMs;

    public IdleTimer(TimeSpan timeout, Action expire)
    {
        _expire = expire;
        // Unlike a Timer, this has no finalizer, which would slow every request.
        _timer = TimeProvider.System.CreateTimer(
            static self => ((IdleTimer)self!).Look(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        Restart(timeout);
    }

    public void NoteMove() => Volatile.Write(ref _movedMs, Environment.TickCount64);

    public void Restart(TimeSpan timeout)
    {
        NoteMove();
        Volatile.Write(ref _timeoutMs, (long)timeout.TotalMilliseconds);
        _timer.Change(timeout, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        var leftMs = Volatile.Read(ref _movedMs) + Volatile.Read(ref _timeoutMs) - Environment.TickCount64;
        if (leftMs > 0)
            _timer.Change(TimeSpan.FromMilliseconds(leftMs), Timeout.InfiniteTimeSpan);
        else
            _expire();
    }
}
