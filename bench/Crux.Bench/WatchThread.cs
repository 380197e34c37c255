namespace Crux.Bench;

/// <summary>A thread for looking on that goes before what it looks at: a busy machine must not make the watcher late.</summary>
internal static class WatchThread
{
    /// <summary>Ahead of a flock's thread too, which has -10.</summary>
    private const int Nice = -20;

    /// <summary>Runs <paramref name="look"/> on a thread of its own, ahead of others where this process may.</summary>
    public static Task<T> RunAsync<T>(Func<T> look) => Task.Factory.StartNew(
        () =>
        {
            // The best that it may have; without root most likely the one that it has.
            var before = Priority.OfThisThread;
            for (var nice = Nice; nice < before && Priority.OfThisThread == before; nice++)
                Priority.OfThisThread = nice;
            try
            {
                return look();
            }
            finally
            {
                // Whoever awaits this goes on in this thread. Programs that it starts would inherit the priority, and starve those started before.
                Priority.OfThisThread = before;
            }
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
