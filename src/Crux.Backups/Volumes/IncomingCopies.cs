using System.Collections.Concurrent;
using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket.Hosting;
using Crux.Picket.Volumes;

namespace Crux.Backups.Volumes;

/// <summary>The incoming copies of this node's restores and snapshots. None outlasts its job for long.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class IncomingCopies(NodeContext node, PicketSystem picket)
{
    private static readonly TimeSpan DiscardLimit = TimeSpan.FromSeconds(5),
        LookPeriod = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<ulong, bool> _own = [];

    /// <summary>Creates a copy, does some work with it, and deletes it unless the work has made volumes of it.</summary>
    /// <param name="wanted">It has no kind and no id yet.</param>
    public async Task<T> UseAsync<T>(
        VolumeChange wanted,
        Func<VolumeChange, Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        var copy = new VolumeChange(wanted) { Id = SnapshotAccess.FirstRestoreId | (ulong)Random.Shared.NextInt64() };
        _own[copy.Id] = true;
        try
        {
            await new VolumeAccess(picket).ChangeAsync(
                new(copy) { Kind = VolumeChangeKind.Prepare },
                cancellationToken
            );
            return await work(copy);
        }
        finally
        {
            // A copy with mounts may have left files in them, or be committed. Only the launcher's list tells, so it is settled as a leftover.
            if (copy.Mounts.Count == 0)
                await TryDiscardAsync(copy);
            _own.TryRemove(copy.Id, out _);
        }
    }

    /// <summary>Deletes what jobs have left behind when a daemon or a launcher ended, and finishes the restores that were committed.</summary>
    public async Task SettleLeftoversAsync(CancellationToken stopping)
    {
        await picket.Link.WhenAsync(1, stopping);
        for (; ; await Task.Delay(LookPeriod, node.Clock.Time, stopping))
        {
            foreach (var copy in new SnapshotAccess(picket).Restores.Where(copy => !_own.ContainsKey(copy.Id)).ToList())
                await SettleAsync(copy, stopping);
        }
    }

    private async Task SettleAsync(IncomingCopy copy, CancellationToken stopping)
    {
        var shell = new ConfinedShell(new(picket), new() { Owner = copy.Owner }, node.Clock.Time, node.Facts.Name);
        var mounts = new MountRestorer(shell, copy.Id, copy.Mounts);
        try
        {
            if (copy.Committed)
                await mounts.FinishAsync(stopping);
            else if (copy.Complete)
                await mounts.AbortAsync(stopping);
        }
        catch (Exception problem) when (JobCalls.IsExpected(problem) && !stopping.IsCancellationRequested)
        {
            if (copy.Committed)
                new BackupReporter(node.Loggers).Unfinished(copy.Owner, problem.Message);
        }
        await TryDiscardAsync(new() { Owner = copy.Owner, Id = copy.Id });
    }

    private async Task TryDiscardAsync(VolumeChange copy)
    {
        using var limit = new CancellationTokenSource(DiscardLimit);
        await new VolumeAccess(picket)
            .ChangeAsync(new(copy) { Kind = VolumeChangeKind.Discard }, limit.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
