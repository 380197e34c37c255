namespace Crux.Plumbing;

/// <summary>A deadline that starts again whenever some work makes progress.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class ProgressWatch : IDisposable
{
    private readonly CancellationToken _outer;
    private readonly CancellationTokenSource _stall;
    private readonly CancellationTokenSource _end;

    public ProgressWatch(TimeSpan limit, TimeProvider time, CancellationToken cancellationToken)
    {
        Limit = limit;
        _outer = cancellationToken;
        _stall = new CancellationTokenSource(limit, time);
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stall.Token);
        Token = _end.Token;
    }

    public TimeSpan Limit { get; }

    /// <summary>Cancelled at the deadline, and with the caller's token.</summary>
    public CancellationToken Token { get; }

    /// <summary>Whether the deadline has ended the work, and not the caller.</summary>
    public bool HasStalled => _stall.IsCancellationRequested && !_outer.IsCancellationRequested;

    public void Note() => Allow(Limit);

    /// <summary>Sets the time until the next progress, for a step that is known to be slow.</summary>
    public void Allow(TimeSpan time)
    {
        try
        {
            _stall.CancelAfter(time);
        }
        catch (ObjectDisposedException)
        {
            // A report may arrive after the work has ended.
        }
    }

    public void Dispose()
    {
        _end.Dispose();
        _stall.Dispose();
    }
}
