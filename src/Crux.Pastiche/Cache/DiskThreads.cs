namespace Crux.Pastiche.Cache;

/// <summary>Threads for work that waits for the disk. Work never waits for other work: it gets an idle thread or a new one.</summary>
internal static class DiskThreads
{
    /// <summary>A thread that gets no work for this long ends.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(2);

    private static readonly Queue<Action> Waiting = new();
    private static int _idle;

    /// <param name="work">It must not throw.</param>
    public static void Start(Action work)
    {
        lock (Waiting)
        {
            if (_idle > Waiting.Count)
            {
                Waiting.Enqueue(work);
                Monitor.Pulse(Waiting);
                return;
            }
        }
        new Thread(Run) { IsBackground = true, Name = "file store" }.UnsafeStart(work);
    }

    private static void Run(object? first)
    {
        for (var work = (Action?)first; work is not null; work = Take())
            work();
    }

    private static Action? Take()
    {
        lock (Waiting)
        {
            _idle++;
            while (Waiting.Count == 0 && Monitor.Wait(Waiting, IdleLimit))
                continue;
            _idle--;
            return Waiting.TryDequeue(out var work) ? work : null;
        }
    }
}
