namespace Crux.Ingress.Serving;

/// <summary>Counts the open requests of a service that follows its load, and lets them wait while it wakes.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="reportNow">Has the gateway's next report sent at once.</param>
internal sealed class Demand(Action reportNow)
{
    /// <summary>A further request is answered with 503 at once.</summary>
    public const int MaxQueued = 1_024;

    /// <summary>A request that has waited so long for an instance is answered with 503.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>An instance may be offered before it takes connections, and no change tells when it does.</summary>
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromMilliseconds(250);

    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TableLoad? _rule;
    private volatile bool _hasHadRequest;
    private int _open,
        _queued;

    /// <summary>Null unless the service follows its load.</summary>
    public TableLoad? Rule
    {
        get => _rule;
        set
        {
            _rule = value;
            NoteChange();
        }
    }

    /// <summary>Completes when the instances or the rule next change. Read it before the instances are tried.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    public void NoteChange() =>
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Begins a request. Call <see cref="Leave"/> when it has ended.</summary>
    public void Enter(bool hasInstance)
    {
        var isFirst = Interlocked.Increment(ref _open) == 1;
        if (!_hasHadRequest)
            _hasHadRequest = true;
        if (isFirst && !hasInstance)
            reportNow();
    }

    public void Leave() => Interlocked.Decrement(ref _open);

    /// <summary>For a request that no instance has taken: waits until it is worth another try.</summary>
    /// <param name="changed">From <see cref="Changed"/>.</param>
    /// <param name="waited">Since the request came.</param>
    /// <returns>Null if it may try again, and else why it fails. That is empty for a service that does not sleep.</returns>
    public async Task<string?> WaitAsync(Task changed, TimeSpan waited, CancellationToken cancellationToken)
    {
        if (_rule is not { Sleeps: true } rule)
            return "";
        if (rule.WakeProblem.Length > 0)
            return $"The service can't start: {rule.WakeProblem}.";
        if (waited >= MaxWait)
            return $"The service has not started within {MaxWait.TotalSeconds:0} s.";
        try
        {
            var place = Interlocked.Increment(ref _queued);
            if (place > MaxQueued)
                return $"{MaxQueued} requests already wait for the service to start.";
            if (place == 1)
                reportNow();
            await changed
                .WaitAsync(RetryPeriod, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return cancellationToken.IsCancellationRequested ? "" : null;
        }
        finally
        {
            Interlocked.Decrement(ref _queued);
        }
    }

    /// <summary>Null if it has had no request since the last call.</summary>
    /// <param name="unanswered">Those that an instance has, and has not begun to answer.</param>
    public ServiceDemand? Take(string service, int unanswered, bool hasInstance)
    {
        var hasHadRequest = _hasHadRequest;
        _hasHadRequest = false;
        var open = Volatile.Read(ref _open);
        var queued = Volatile.Read(ref _queued);
        return open == 0 && !hasHadRequest
            ? null
            : new()
            {
                Service = service,
                Target = _rule?.Requests ?? 0,
                Open = open,
                Awaited = unanswered + queued > 0,
                LacksInstance = queued > 0 || !hasInstance,
            };
    }
}
