using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Store;

namespace Crux.Placement.Replicas;

/// <summary>Keeps a <see cref="CopyDriver"/> running for each folder of which this node has a copy, or should have one.</summary>
/// <remarks>Thread-safe. It needs no proctor, so a failover works when the leader is what died.</remarks>
/// <param name="access">Null on a node without processes.</param>
public sealed class ReplicaDriver(NodeContext node, IGroupInfo info, ReplicaAccess? access)
{
    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private volatile IReadOnlyList<string> _duties = [];
    private volatile Dictionary<string, Job> _jobs = [];

    /// <summary>As the launcher has last reported them.</summary>
    public IReadOnlyList<ReplicaView> Copies => access?.Copies ?? [];

    internal ReplicaLinks? Links { get; } = access is null ? null : new(node, access, new(node.Loggers));

    /// <param name="owners">See <see cref="Duties.Replicas"/>.</param>
    public void Take(IReadOnlyList<string> owners)
    {
        _duties = owners;
        _wakeup.Set();
    }

    public void AddTo(DeanReport report)
    {
        report.Replicas.AddRange(Copies.Select(copy => new ReplicaView(copy) { ApartSinceBootMs = 0 }));
        report.OrphanedCopies.AddRange(access?.Orphans ?? []);
        foreach (var (owner, job) in _jobs)
        {
            if (job.Driver.Problem is { } problem)
                report.ReplicaProblems[owner] = problem;
        }
    }

    /// <param name="changed">Called when <see cref="Copies"/> or the report may have changed.</param>
    public Task RunAsync(Action changed, CancellationToken cancellationToken) =>
        Links is null
            ? Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken)
            : Loops.UntilFirstEndsAsync(
                cancellationToken,
                Links.RunAsync,
                token => FollowLauncherAsync(changed, token),
                token => KeepJobsAsync(changed, token)
            );

    private static async Task EndAsync(Job job)
    {
        using var ending = job.Ending;
        await ending.CancelAsync();
        await job.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task FollowLauncherAsync(Action changed, CancellationToken cancellationToken)
    {
        IReadOnlyList<ReplicaView> known = [];
        IReadOnlyList<OrphanedCopy> knownOrphans = [];
        await foreach (var _ in access!.WatchAsync(cancellationToken))
        {
            var copies = Copies;
            var orphans = access.Orphans;
            if (copies.SequenceEqual(known) && orphans.SequenceEqual(knownOrphans))
                continue;
            knownOrphans = orphans;
            foreach (var copy in copies.Except(known))
                _jobs.GetValueOrDefault(copy.Owner)?.Driver.Review();
            known = copies;
            Links!.Review();
            _wakeup.Set();
            changed();
        }
    }

    private async Task KeepJobsAsync(Action changed, CancellationToken cancellationToken)
    {
        try
        {
            for (; ; await _wakeup.WaitAsync(Timeout.InfiniteTimeSpan, cancellationToken))
            {
                // A job fails only if something is broken, and that stops the daemon.
                await Task.WhenAll(_jobs.Values.Select(job => job.Running).Where(running => running.IsFaulted));
                var before = _jobs;
                _jobs = _duties
                    .Union(Copies.Select(copy => copy.Owner))
                    .ToDictionary(owner => owner, owner => before.GetValueOrDefault(owner) ?? Begin(owner, changed));
                foreach (var owner in before.Keys.Except(_jobs.Keys))
                    await EndAsync(before[owner]);
            }
        }
        finally
        {
            foreach (var job in _jobs.Values)
                await EndAsync(job);
        }
    }

    private Job Begin(string owner, Action changed)
    {
        var driver = new CopyDriver(owner, node, info, access!, Links!);
        var ending = new CancellationTokenSource();
        var running = driver.RunAsync(changed, ending.Token);
        _ = running.ContinueWith(_ => _wakeup.Set(), TaskScheduler.Default);
        return new(driver, running, ending);
    }

    private sealed record Job(CopyDriver Driver, Task Running, CancellationTokenSource Ending);
}
