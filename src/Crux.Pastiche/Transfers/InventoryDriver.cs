using System.Runtime.CompilerServices;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Services;

namespace Crux.Pastiche.Transfers;

/// <summary>Keeps the leader informed of what this node holds. A node without files opens no stream.</summary>
/// <param name="offers">Whether the node offers local directories, which it reports even with an empty cache.</param>
internal sealed class InventoryDriver(FileStore store, HolderTable table, FileNetwork network, bool offers)
{
    /// <summary>The mean wait after a failed report. It doubles up to <see cref="LongestRetry"/>, because an old leader never accepts one.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(30);

    /// <summary>The least time between two reports, so that one serves a burst of changes.</summary>
    private static readonly TimeSpan ReportPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Files in one message. Others follow in the next.</summary>
    private const int MaxReportedFiles = 5_000;

    private readonly Lock _gate = new();
    private TaskCompletionSource _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Lets the next report skip its turn. Call it for a new file, which the leader would otherwise take for lost.</summary>
    public void Hurry()
    {
        lock (_gate)
            _hurried.TrySetResult();
    }

    /// <summary>The named files, or the first of all: one more than a listing holds, so that it is known to be truncated.</summary>
    public Inventory Describe(IReadOnlyCollection<Checksum> only)
    {
        var files =
            only.Count > 0
                ? only
                : store
                    .All()
                    .Select(file => file.Sum)
                    .OrderBy(sum => sum.ToString(), StringComparer.Ordinal)
                    .Take(PasticheLimits.MaxListedFiles + 1);
        return new()
        {
            Node = network.Self,
            Files = { store.List([.. files]) },
            Offers = offers,
        };
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        while (store.Changed.Next is var changed && store.Usage().Count == 0 && !offers)
            await changed.WaitAsync(stopping);
        for (var isFirstLeader = true; ; )
        {
            var current = network.View.Current;
            var leader = LeaderOf(current);
            var turn = Stagger.TurnOf(current, isFirstLeader);
            isFirstLeader &= leader is null || current.Grade != LeaderGrade.Fenced;
            using var term = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var reporting = leader is null ? Task.CompletedTask : ReportAsync(leader, turn, term.Token);
            var isReplaced = false;
            try
            {
                isReplaced = await network
                    .View.WatchAsync(stopping)
                    .AnyAsync(view => LeaderOf(view) != leader, stopping);
            }
            finally
            {
                await term.CancelAsync();
                await reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            if (!isReplaced)
                return;
            lock (_gate)
                _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private static Member? LeaderOf(GroupSnapshot view) => view.Leader is { } id ? view.Find(id) : null;

    private async Task ReportAsync(Member leader, TimeSpan turn, CancellationToken term)
    {
        if (leader.Id == network.SelfId)
        {
            await ReportLocallyAsync(term);
            return;
        }
        await Task.WhenAny(Task.Delay(turn, network.Time, term), _hurried.Task);
        term.ThrowIfCancellationRequested();
        for (var retry = FirstRetry; ; retry = TimeSpan.FromTicks(Math.Min(2 * retry.Ticks, LongestRetry.Ticks)))
        {
            var started = network.Time.GetTimestamp();
            try
            {
                await ReportRemotelyAsync(leader, term);
            }
            catch (Exception problem)
                when (PasticheFault.IsCallFailure(problem) || problem is InvalidOperationException or IOException)
            {
                // The leader drops this node's inventory with the stream, and gets it again with the next one.
            }
            if (network.Time.GetElapsedTime(started) > LongestRetry)
                retry = FirstRetry;
            var pause = (retry * (0.5 + Random.Shared.NextDouble())) + Stagger.RetryDelayOf(network.View.Current);
            await Task.Delay(pause, network.Time, term);
        }
    }

    private async Task ReportLocallyAsync(CancellationToken term)
    {
        try
        {
            await foreach (var report in ReportsAsync(term))
                table.Set(network.SelfId, this, report);
        }
        finally
        {
            table.End(network.SelfId, this);
        }
    }

    private async Task ReportRemotelyAsync(Member leader, CancellationToken term)
    {
        using var call = network.Connect(leader).Report(cancellationToken: term);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(term);
        async Task SendAsync()
        {
            await foreach (var report in ReportsAsync(end.Token))
                await call.RequestStream.WriteAsync(report, end.Token);
        }
        var sending = SendAsync();
        var first = await Task.WhenAny(sending, call.ResponseAsync);
        await end.CancelAsync();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>The whole inventory, and then each change to it.</summary>
    private async IAsyncEnumerable<Inventory> ReportsAsync([EnumeratorCancellation] CancellationToken term)
    {
        using var tracking = store.TrackChanges();
        yield return new Inventory { Node = network.Self, Offers = offers };
        while (true)
        {
            var changed = store.Changed.Next;
            foreach (var files in store.TakeChanges().Chunk(MaxReportedFiles))
            {
                var held = store.List(files);
                yield return new Inventory
                {
                    Files = { held },
                    Removed = { files.Select(sum => sum.ToString()).Except(held.Select(file => file.Checksum)) },
                };
            }
            await Task.Delay(ReportPause, network.Time, term);
            await changed.WaitAsync(term);
        }
    }
}
