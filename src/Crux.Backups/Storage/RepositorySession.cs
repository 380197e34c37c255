using Crux.Backups.Repository;
using Crux.Plumbing;

namespace Crux.Backups.Storage;

/// <summary>On the leader: one node's way to the repository, for the time of one job.</summary>
internal sealed class RepositorySession : IAsyncDisposable
{
    /// <summary>For a call that carries no data.</summary>
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(30);

    private readonly Restic _restic;
    private readonly IRepositoryFiles _stored;
    private readonly AppendOnlyFiles _files;
    private readonly TimeProvider _time;

    private RepositorySession(
        Restic restic,
        IRepositoryFiles stored,
        AppendOnlyFiles files,
        ResticServer server,
        TimeProvider time
    )
    {
        _restic = restic;
        _stored = stored;
        _files = files;
        _time = time;
        Server = server;
    }

    public ResticServer Server { get; }

    public string Password => _restic.Secrets.Password;

    /// <summary>Fails unless the repository answers, so that a bucket that is down costs no instance a freeze.</summary>
    /// <param name="mayAdd">False for a restore.</param>
    public static async Task<RepositorySession> OpenAsync(
        Restic restic,
        bool mayAdd,
        string spoolFolder,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var stored = await CallAsync(restic, time, token => ProbeAsync(restic, token), cancellationToken);
        return await StartAsync(restic, stored, mayAdd, spoolFolder, time, cancellationToken);
    }

    /// <summary>The same with files that are open. The session disposes them.</summary>
    public static async Task<RepositorySession> StartAsync(
        Restic restic,
        IRepositoryFiles stored,
        bool mayAdd,
        string spoolFolder,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var files = new AppendOnlyFiles(stored, mayAdd);
        return new(
            restic,
            stored,
            files,
            await ResticServer.StartAsync(files, spoolFolder, time, cancellationToken),
            time
        );
    }

    /// <summary>Waits for a node's job, and ends it if the repository stalls.</summary>
    public async Task WatchAsync(Func<CancellationToken, Task> job, CancellationToken cancellationToken)
    {
        try
        {
            await Loops.UntilFirstEndsAsync(cancellationToken, job, FailOnStallAsync);
        }
        catch (Exception problem)
            when (Server is { Problem: { } cause, Stalled.IsCompleted: false } && IsOfRestic(problem))
        {
            // The node's restic knows only an HTTP status.
            throw _restic.ExplainAccess(cause);
        }

        async Task FailOnStallAsync(CancellationToken token)
        {
            await Server.Stalled.WaitAsync(token);
            throw _restic.ExplainAccess($"it made no progress for {ResticServer.StallLimit.TotalMinutes} minutes.");
        }
    }

    /// <summary>Stores the snapshot that the node has made, with its receipt. Returns it as the repository lists it.</summary>
    public async Task<Snapshot> ConfirmAsync(
        Snapshot snapshot,
        ReadOnlyMemory<byte> rawLinks,
        CancellationToken cancellationToken
    )
    {
        var file = await CallAsync(_restic, _time, token => _files.CommitAsync(snapshot.Id, token), cancellationToken);
        try
        {
            // By its short id, so that this fails if that would also name an older snapshot.
            var named = new Snapshot(snapshot) { Id = file.Name[..SnapshotList.ShortIdLength] };
            return await _restic.ConfirmAsync(named, rawLinks, cancellationToken);
        }
        catch (BackupException)
        {
            // It may be anything but a snapshot of this subject.
            await TryAsync(token => _stored.DeleteAsync(file, token));
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // First, so that a restic which still runs can add nothing without its lock.
        await Server.DisposeAsync();
        await TryAsync(_files.UnlockAsync);
        _files.Dispose();
    }

    private static bool IsOfRestic(Exception problem) =>
        JobCalls.IsExpected(problem)
        && JobCalls.Describe(problem).StartsWith(Restic.FailureStart, StringComparison.Ordinal);

    private static async Task<IRepositoryFiles> ProbeAsync(Restic restic, CancellationToken cancellationToken)
    {
        IRepositoryFiles files = TargetRules.UrlOf(restic.Target.Repository) is { } url
            ? await BucketFiles.OpenAsync(url, restic.Target.Region, restic.Secrets, cancellationToken)
            : new FolderFiles(restic.Target.Repository);
        try
        {
            var size = await files.FindSizeAsync(RepositoryFile.Config, cancellationToken);
            return size is null ? throw new IOException("there is no repository.") : files;
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    private static async Task<T> CallAsync<T>(
        Restic restic,
        TimeProvider time,
        Func<CancellationToken, Task<T>> call,
        CancellationToken cancellationToken
    )
    {
        using var watch = new ProgressWatch(CallLimit, time, cancellationToken);
        try
        {
            return await call(watch.Token);
        }
        catch (Exception) when (watch.HasStalled)
        {
            throw restic.ExplainAccess($"it gave no answer within {CallLimit.TotalSeconds} s.");
        }
        catch (Exception problem) when (problem is (IOException and not BackupException) or UnauthorizedAccessException)
        {
            throw restic.ExplainAccess(problem.Message);
        }
    }

    // What is left goes later: a lock as a stale one, and a snapshot as one without a receipt.
    private async Task TryAsync(Func<CancellationToken, Task> call)
    {
        using var limit = new CancellationTokenSource(CallLimit, _time);
        await call(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
