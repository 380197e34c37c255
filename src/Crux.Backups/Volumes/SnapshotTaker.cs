using System.Text;
using Crux.Backups.Repository;
using Crux.Khan.Model;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Picket.Volumes;

namespace Crux.Backups.Volumes;

/// <summary>Takes one snapshot of an instance's volumes: most data while it runs, and what has changed meanwhile while it is frozen.</summary>
internal sealed class SnapshotTaker(NodeContext node, PicketSystem picket, Restic restic, VolumeRun volumes, Action<JobNews> tell)
{
    private const int MaxRunningPasses = 3, KeptOutputBytes = 300;

    /// <summary>After a longer pass, so much may have changed that another one shortens the freeze.</summary>
    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(20);

    /// <summary>File times may be this much behind the clock.</summary>
    private static readonly TimeSpan FileTimeError = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PassPause = 2 * FileTimeError;

    private readonly ConfinedRestic _confined = new(new(picket), restic, volumes);
    private readonly SnapshotAccess _access = new(picket);
    private readonly TimeProvider _time = node.Clock.Time;
    private string[] _command = [];
    private long _addedBytes;

    public async Task<Snapshot> TakeAsync(SnapshotSettings settings, CancellationToken cancellationToken)
    {
        var flock = $"{(await node.Orders.GetAuthorityAsync(cancellationToken)).Lineage}";
        _command = SnapshotList.DataCommand(volumes.Owner, flock);
        // First, so that a bucket that is down costs the instance nothing.
        tell(new() { Step = "Opening the repository" });
        await restic.ProbeAsync(cancellationToken);
        if (settings.Command.Count > 0)
            await RunCommandAsync(settings, cancellationToken);
        var snapshot = settings.FreezeLimit == TimeSpan.Zero
            ? await PassAsync("Copying", parent: null, mayLackFiles: false, cancellationToken)
            : await CopyAndFreezeAsync(settings.FreezeLimit, cancellationToken);
        tell(new() { Step = "Writing the receipt" });
        var described = new Snapshot(snapshot) { Subject = volumes.Owner, Flock = flock, Node = node.Facts.Name, AddedBytes = _addedBytes };
        described.Volumes.AddRange(volumes.Names);
        return await restic.ConfirmAsync(described, cancellationToken);
    }

    private async Task<Snapshot> CopyAndFreezeAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        Pass? last = null;
        for (var passes = 1; ; passes++)
        {
            var parent = await FindParentAsync(last, cancellationToken);
            // So that the files which have just got a new ctime don't count as changed during this pass too.
            if (last is not null)
                await Task.Delay(PassPause, _time, cancellationToken);
            var began = _time.GetUtcNow();
            // A write through a memory mapping changes a file's times only if the page was clean.
            var isSynced = await _confined.TryRunAsync(["sync", "--file-system", "--", .. volumes.Names], writes: false, cancellationToken);
            var saved = await PassAsync("Copying while the instance runs", parent, mayLackFiles: true, cancellationToken);
            last = new(saved.Id, began, isSynced);
            if (passes == MaxRunningPasses || _time.GetUtcNow() - began < ShortPass)
                break;
        }
        var frozen = _time.GetTimestamp();
        var snapshot = await _access.WhileFrozenAsync(
            volumes.Owner,
            limit,
            async token => await PassAsync("Copying while the instance is frozen", await FindParentAsync(last, token), mayLackFiles: false, token),
            cancellationToken);
        snapshot.FrozenMs = Math.Max(1, (long)_time.GetElapsedTime(frozen).TotalMilliseconds);
        return snapshot;
    }

    // restic skips a file whose times are as in the parent. One that was written during that pass may have changed again under the same
    // times, so it gets a new ctime here. Null if that fails: the next pass then reads everything.
    private async Task<string?> FindParentAsync(Pass? pass, CancellationToken cancellationToken)
    {
        if (pass is not { IsSynced: true })
            return null;
        var since = $"@{(pass.Began - FileTimeError).ToUnixTimeSeconds()}";
        string[] touch = ["find", ".", "-type", "f", "-newerct", since, "-exec", "touch", "-a", "-c", "-h", "{}", "+"];
        return await _confined.TryRunAsync(touch, writes: true, cancellationToken) ? pass.Id : null;
    }

    private async Task<Snapshot> PassAsync(string step, string? parent, bool mayLackFiles, CancellationToken cancellationToken)
    {
        tell(new() { Step = step });
        var saved = await _confined.BackUpAsync(
            [.. _command, parent is null ? "--force" : $"--parent={parent}"],
            mayLackFiles,
            (done, total) => tell(new() { Step = step, DoneBytes = done, TotalBytes = total }),
            cancellationToken);
        _addedBytes += saved.AddedBytes;
        return saved;
    }

    private async Task RunCommandAsync(SnapshotSettings settings, CancellationToken cancellationToken)
    {
        tell(new() { Step = "Running 'before snapshot'" });
        var id = _access.FindRunning(volumes.Owner) ?? throw new BackupException("The instance does not run, so 'before snapshot' can't.");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(settings.CommandLimit);
        byte[] errors = [];
        try
        {
            await foreach (var output in picket.ExecAsync(id, settings.Command, AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), limit.Token))
            {
                errors = [.. errors.Concat(output.Error).TakeLast(KeptOutputBytes)];
                if (output is { HasExitCode: true, ExitCode: not 0 })
                {
                    var text = Encoding.UTF8.GetString(errors).ReplaceLineEndings(" ").Trim().TrimEnd('.');
                    throw new BackupException($"'before snapshot' exited with {output.ExitCode}{(text.Length > 0 ? $": {text}" : "")}.");
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new BackupException($"'before snapshot' did not end within {settings.CommandLimit.TotalSeconds:0} s, and was killed.");
        }
    }

    private sealed record Pass(string Id, DateTimeOffset Began, bool IsSynced);
}
