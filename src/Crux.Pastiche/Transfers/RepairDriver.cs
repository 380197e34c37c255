using Crux.Contracts.Files;
using Crux.Pastiche.Holders;
using Crux.Plumbing;
using Crux.Services;

namespace Crux.Pastiche.Transfers;

/// <summary>On the leader, makes new copies of the files that have too few.</summary>
/// <param name="delay">How long a file must have too few copies first. It covers a node's restart, and the reports to a new leader.</param>
internal sealed class RepairDriver(
    HolderTable table,
    Fetcher fetcher,
    FileNetwork network,
    PasticheReporter reporter,
    TimeSpan delay
)
{
    /// <summary>Files that are copied at once.</summary>
    private const int MaxRepairs = 2;

    /// <summary>The same for files of one piece, whose time is spent on round trips and flushes.</summary>
    private const int MaxSmallRepairs = 16;

    /// <summary>While repairs fail, the wait doubles up to this many times the delay.</summary>
    private const int MaxBackoff = 8;

    private readonly ChangeSignal _viewChanged = new();
    private volatile string? _warning;

    /// <summary>What <c>crux status</c> shows while a repair fails.</summary>
    public string? Warning => _warning;

    public async Task RunAsync(CancellationToken stopping)
    {
        var watching = WatchViewAsync(stopping);
        for (var backoff = 1; !watching.IsCompleted; )
        {
            var changes = new[] { table.Changed.Next, _viewChanged.Next, watching };
            var before = ListScarce().Select(file => file.Checksum).ToHashSet(StringComparer.Ordinal);
            if (before.Count == 0)
            {
                (_warning, backoff) = (null, 1);
                await Task.WhenAny(changes);
                // One scan of the table serves a burst of changes.
                await Task.Delay(delay / MaxBackoff, network.Time, stopping);
                continue;
            }
            // The nodes of a large flock report to a new leader one after another.
            await Task.Delay((delay * backoff) + Stagger.SpreadOf(network.View.Current), network.Time, stopping);
            var isDone = await RepairAsync([.. ListScarce().Where(file => before.Contains(file.Checksum))], stopping);
            backoff = isDone ? 1 : Math.Min(2 * backoff, MaxBackoff);
        }
        await watching;
    }

    private async Task WatchViewAsync(CancellationToken stopping)
    {
        await foreach (var view in network.View.WatchAsync(stopping))
        {
            if (view.Leader == view.Self)
                _viewChanged.Raise();
        }
    }

    private List<FileLocation> ListScarce()
    {
        var view = network.View.Current;
        return view.Leader == view.Self
            ? table.ListScarce(FileNetwork.LiveMembers(view).Take(PasticheLimits.Copies).Count(), node =>
                FileNetwork.IsLive(view, node)
            )
            : [];
    }

    private async Task<bool> RepairAsync(List<FileLocation> files, CancellationToken stopping)
    {
        string? failure = null;
        var stuck = 0;
        async ValueTask RepairOneAsync(FileLocation file, CancellationToken token)
        {
            if (network.View.Current.Leader != network.SelfId)
                return;
            var sum = Checksum.Parse(file.Checksum);
            var replication = new Replication(sum, file.SizeBytes, file.Holders, fetcher, network)
            {
                Marks = (FileMarks)file.Marks,
                IsRepair = true,
            };
            try
            {
                await replication.RunAsync([], token);
            }
            catch (IOException problem)
            {
                // One line for each round: with full caches, thousands of files may fail alike.
                if (Interlocked.Exchange(ref failure, problem.Message) is null)
                    reporter.NotRepaired(sum, problem.Message);
            }
            if (replication.Holders.Count > file.Holders.Count)
                reporter.Repaired(sum, replication.Holders.Count);
            else
                Interlocked.Increment(ref stuck);
        }

        Task RepairAllAsync(bool areSmall) =>
            Parallel.ForEachAsync(
                files.Where(file => file.SizeBytes <= PasticheLimits.PieceBytes == areSmall),
                new ParallelOptions
                {
                    MaxDegreeOfParallelism = areSmall ? MaxSmallRepairs : MaxRepairs,
                    CancellationToken = stopping,
                },
                RepairOneAsync
            );
        await Task.WhenAll(RepairAllAsync(areSmall: true), RepairAllAsync(areSmall: false));
        _warning = failure is null ? null : $"A file has too few copies. {failure} See 'crux files ls'.";
        return stuck == 0;
    }
}
