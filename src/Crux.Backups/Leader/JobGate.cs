namespace Crux.Backups.Leader;

/// <summary>Lets one job at a time work on a subject, and lets a job on the whole repository run alone.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class JobGate
{
    /// <summary>The name of a job that runs alone.</summary>
    public const string Everything = "*";

    private readonly Dictionary<string, TaskCompletionSource> _running = [];

    public bool IsIdle => Count == 0;

    public int Count
    {
        get
        {
            lock (_running)
                return _running.Count;
        }
    }

    public bool Contains(string name)
    {
        lock (_running)
            return _running.ContainsKey(name);
    }

    /// <summary>If nothing is in its way, the job counts as running before this method first returns.</summary>
    public async Task<T> RunAsync<T>(
        string name,
        Action<JobNews> tell,
        Func<Task<T>> job,
        CancellationToken cancellationToken
    )
    {
        var own = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (TryEnter(name, own) is { } other)
        {
            tell(new() { Step = "Waiting for other work on the repository" });
            await other.WaitAsync(cancellationToken);
        }
        try
        {
            return await job();
        }
        finally
        {
            lock (_running)
                _running.Remove(name);
            own.SetResult();
        }
    }

    // Returns the end of a job that is in the way; null if it has entered.
    private Task? TryEnter(string name, TaskCompletionSource own)
    {
        lock (_running)
        {
            var other = _running
                .FirstOrDefault(it => name == Everything || it.Key == Everything || it.Key == name)
                .Value;
            if (other is null)
                _running[name] = own;
            return other?.Task;
        }
    }
}
