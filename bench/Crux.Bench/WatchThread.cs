using System.Runtime.InteropServices;

namespace Crux.Bench;

/// <summary>A thread for looking on that goes before what it looks at: a busy machine must not make the watcher late.</summary>
internal static partial class WatchThread
{
    private const int OneProcessOrThread = 0;
    private const int Self = 0;
    private const int Nice = -10;

    /// <summary>Runs <paramref name="look"/> on a thread of its own, ahead of others where this process may.</summary>
    public static Task<T> RunAsync<T>(Func<T> look) => Task.Factory.StartNew(
        () =>
        {
            // Not root: then it is as it was.
            var before = GetPriority(OneProcessOrThread, Self);
            _ = SetPriority(OneProcessOrThread, Self, Nice);
            try
            {
                return look();
            }
            finally
            {
                // Whoever awaits this goes on in this thread. Programs that it starts would inherit the priority, and starve those started before.
                _ = SetPriority(OneProcessOrThread, Self, before);
            }
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetPriority(int which, int who);

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int which, int who, int value);
}
