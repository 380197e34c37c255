namespace Crux.Ingress.Serving;

/// <summary>Counts how the requests to one instance end. A rollout judges a new instance by that.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class InstanceCounter(string service, string id)
{
    /// <summary>A trial does not pass while one of so many first requests has no answer.</summary>
    private const int FirstRequests = 20;

    private long _begun,
        _finished,
        _failed,
        _open;

    /// <summary>When its last answer began, as a timestamp of the stopwatch.</summary>
    public long AnsweredAt { get; set; }

    /// <summary>Returns whether it is one of the first requests.</summary>
    public bool Begin()
    {
        var isFirst = Volatile.Read(ref _begun) < FirstRequests && Interlocked.Increment(ref _begun) <= FirstRequests;
        if (isFirst)
            Interlocked.Increment(ref _open);
        return isFirst;
    }

    /// <summary>Call it when the answer begins, or when the instance has failed to give one.</summary>
    public void Answer(bool isFirst, bool hasFailed)
    {
        if (isFirst)
            Interlocked.Decrement(ref _open);
        Interlocked.Increment(ref _finished);
        if (hasFailed)
            Fail();
    }

    /// <summary>For a request that has ended in a way that says nothing about the instance.</summary>
    public void Withdraw(bool isFirst)
    {
        if (!isFirst)
            return;
        Interlocked.Decrement(ref _open);
        Interlocked.Decrement(ref _begun);
    }

    /// <summary>For a request that fails after its answer has begun well.</summary>
    public void Fail() => Interlocked.Increment(ref _failed);

    /// <summary>What has happened since the last call; null if nothing.</summary>
    public InstanceCalls? Take()
    {
        var (finished, failed, open) = (
            Interlocked.Exchange(ref _finished, 0),
            Interlocked.Exchange(ref _failed, 0),
            Volatile.Read(ref _open)
        );
        return finished + failed + open == 0
            ? null
            : new()
            {
                Service = service,
                Id = id,
                Finished = finished,
                Failed = failed,
                Open = open,
            };
    }
}
