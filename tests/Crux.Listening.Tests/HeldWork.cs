using System.Collections.Concurrent;

namespace Crux.Listening.Tests;

/// <summary>Stands for a pool that is busy: what is queued runs when the test says so.</summary>
internal sealed class HeldWork : SynchronizationContext
{
    private readonly ConcurrentQueue<Action> _queued = new();

    public override void Post(SendOrPostCallback d, object? state) => _queued.Enqueue(() => d(state));

    public T Begin<T>(Func<T> work)
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            return work();
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }

    public void DoNext()
    {
        Assert.True(_queued.TryDequeue(out var next));
        next();
    }
}
