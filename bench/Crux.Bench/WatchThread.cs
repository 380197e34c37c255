namespace Crux.Bench;

/// <summary>A thread for looking on that goes before what it looks at: a busy machine must not make the watcher late.</summary>
internal static class WatchThread
{
    private const int Nice = -10;

    /// <summary>Runs <paramref name="look"/> on a thread of its own, ahead of others where this process may.</summary>
    public static Task<T> RunAsync<T>(Func<T> look) => Task.Factory.StartNew(
        () =>
        {
            // Not root: then it is as it was.
            var before = Priority.OfThisThread;
            Priority.OfThisThread = Nice;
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
