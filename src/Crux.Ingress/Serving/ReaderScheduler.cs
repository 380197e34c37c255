using System.IO.Pipelines;

namespace Crux.Ingress.Serving;

/// <summary>Lets the thread that has received a request also serve it.</summary>
/// <remarks>Whatever else wakes a reader, such as a cancellation, may hold a lock. Then the reader goes to the thread pool.</remarks>
internal sealed class ReaderScheduler : PipeScheduler
{
    [ThreadStatic]
    private static bool _mayRunHere;

    public static ReaderScheduler Instance { get; } = new();

    /// <summary>A waiting reader runs within this call. The caller must hold no lock.</summary>
    public static ValueTask<FlushResult> FlushAsync(PipeWriter writer)
    {
        _mayRunHere = true;
        try
        {
            return writer.FlushAsync();
        }
        finally
        {
            _mayRunHere = false;
        }
    }

    public override void Schedule(Action<object?> action, object? state)
    {
        if (!_mayRunHere)
        {
            ThreadPool.Schedule(action, state);
            return;
        }
        _mayRunHere = false;
        action(state);
    }
}
