using Crux.Pastiche.Cache;

namespace Crux.Pastiche.Holders;

/// <summary>Keeps the leader informed of what this node holds. A node without files opens no stream.</summary>
internal sealed class InventoryDriver(FileStore store, HolderTable table, FileNetwork network)
{
    /// <summary>The mean wait after a failed report. It doubles up to <see cref="LongestRetry"/>, because an old leader never accepts one.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(30);

    public Inventory Describe(IReadOnlyCollection<Checksum> only) => new() { Node = network.Self, Files = { store.List(only) } };

    public async Task RunAsync(CancellationToken stopping)
    {
        while (store.Changed.Next is var changed && store.List([]).Count == 0)
            await changed.WaitAsync(stopping);
        while (true)
        {
            var leader = LeaderOf(network.View.Current);
            using var term = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var reporting = leader is null ? Task.CompletedTask : ReportAsync(leader, term.Token);
            var isReplaced = false;
            try
            {
                isReplaced = await network.View.WatchAsync(stopping).AnyAsync(view => LeaderOf(view) != leader, stopping);
            }
            finally
            {
                await term.CancelAsync();
                await reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            if (!isReplaced)
                return;
        }
    }

    private static Member? LeaderOf(GroupSnapshot view) => view.Leader is { } id ? view.Find(id) : null;

    private async Task ReportAsync(Member leader, CancellationToken term)
    {
        if (leader.Id == network.SelfId)
        {
            await ReportLocallyAsync(term);
            return;
        }
        for (var retry = FirstRetry; ; retry = TimeSpan.FromTicks(Math.Min(2 * retry.Ticks, LongestRetry.Ticks)))
        {
            var started = network.Time.GetTimestamp();
            try
            {
                await ReportRemotelyAsync(leader, term);
            }
            catch (Exception problem) when (PasticheFault.IsCallFailure(problem) || problem is InvalidOperationException or IOException)
            {
                // The leader drops this node's inventory with the stream, and gets it again with the next one.
            }
            if (network.Time.GetElapsedTime(started) > LongestRetry)
                retry = FirstRetry;
            await Task.Delay(retry * (0.5 + Random.Shared.NextDouble()), network.Time, term);
        }
    }

    private async Task ReportLocallyAsync(CancellationToken term)
    {
        try
        {
            while (true)
            {
                var changed = store.Changed.Next;
                table.Set(network.SelfId, this, Describe([]));
                await changed.WaitAsync(term);
            }
        }
        finally
        {
            table.End(network.SelfId, this);
        }
    }

    private async Task ReportRemotelyAsync(Member leader, CancellationToken term)
    {
        using var call = network.Connect(leader).Report(cancellationToken: term);
        while (!call.ResponseAsync.IsCompleted)
        {
            var changed = store.Changed.Next;
            await call.RequestStream.WriteAsync(Describe([]), term);
            await Task.WhenAny(changed, call.ResponseAsync);
        }
        await call.ResponseAsync;
    }
}
