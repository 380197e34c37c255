using System.Collections.Concurrent;
using Crux.Contracts.Files;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Plumbing;
using Crux.Scheduling;

namespace Crux.Placement.Dean;

/// <summary>Finds out what rollouts ask of this node: what its reeve offers, how calls to its instances end, and whether it holds the new files. It sleeps between rollouts.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RolloutWitness(NodeContext node, IPastiche pastiche, IngressLink ingress, Wakeup changed)
{
    private static readonly TimeSpan BusyPeriod = TimeSpan.FromMilliseconds(50),
        IdlePeriod = TimeSpan.FromSeconds(1),
        RetryDelay = TimeSpan.FromSeconds(2);

    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private readonly ConcurrentDictionary<string, string> _fetched = [];
    private volatile Duties _duties = new();
    private volatile List<ReeveView> _views = [];
    private volatile Dictionary<string, CallReport> _calls = [];

    public void Take(Duties duties)
    {
        _duties = duties;
        ingress.Duties.Publish(duties);
        _wakeup.Set();
    }

    public DeanReport AddTo(DeanReport report)
    {
        report.Views.AddRange(_views);
        report.Fetched.Add(_fetched);
        foreach (var instance in report.Instances)
            instance.Calls = _calls.GetValueOrDefault(instance.Status.Id);
        return report;
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var fetches = new Dictionary<string, Task>();
        while (true)
        {
            var duties = _duties;
            foreach (var (sum, fetch) in fetches.Where(it => it.Value.IsCompleted).ToList())
            {
                await fetch;
                fetches.Remove(sum);
            }
            foreach (var sum in _fetched.Keys.Except(duties.Fetch))
                _fetched.TryRemove(sum, out _);
            foreach (
                var sum in duties.Fetch.Where(sum => !fetches.ContainsKey(sum) && _fetched.GetValueOrDefault(sum) != "")
            )
                fetches[sum] = FetchAsync(sum, cancellationToken);
            await LookAsync(duties, cancellationToken);
            var isBusy = duties.Traffic.Count > 0 || _views.Exists(view => view.Followed);
            await _wakeup.WaitAsync(
                duties.Watch.Count == 0 ? Timeout.InfiniteTimeSpan
                    : isBusy ? BusyPeriod
                    : IdlePeriod,
                cancellationToken
            );
        }
    }

    /// <param name="offers">Null if no client on the node asks for the service.</param>
    public static ReeveView ViewOf(string service, IEnumerable<Staging>? offers)
    {
        var hashes = (offers ?? []).ToLookup(offer => offer.Stage, offer => Assignments.HashOf(offer.Id));
        return new ReeveView
        {
            Service = service,
            Followed = offers is not null,
            Active = { hashes[TrafficStage.Active] },
            Trial = { hashes[TrafficStage.Trial] },
        };
    }

    private async Task LookAsync(Duties duties, CancellationToken cancellationToken)
    {
        var views = new List<ReeveView>();
        foreach (var service in duties.Watch)
        {
            var entries = await node.Reeve.ListFollowedAsync(service, cancellationToken);
            views.Add(
                ViewOf(
                    service,
                    entries
                        ?.Where(entry => entry.Status is ServiceStatus.Serving or ServiceStatus.Degraded)
                        .Select(Staging.Of)
                        .OfType<Staging>()
                )
            );
            foreach (var (id, counted) in ingress.ListCalls(service))
                views[^1].Calls[Assignments.HashOf(id)] = counted;
        }
        var calls = new Dictionary<string, CallReport>();
        foreach (
            var (entry, totals) in views.Count == 0 ? [] : await node.Heartbeater.ListCallsAsync(cancellationToken)
        )
        {
            if (!duties.Watch.Contains(entry.Instance.Api) || Staging.Of(entry) is not { Id: var id })
                continue;
            var sum = calls.GetValueOrDefault(id) ?? new();
            calls[id] = new CallReport
            {
                Finished = sum.Finished + totals.Finished,
                Failed = sum.Failed + totals.Failed,
                Open = sum.Open + totals.Open,
            };
        }
        if (views.SequenceEqual(_views) && calls.SequenceEqual(_calls))
            return;
        (_views, _calls) = (views, calls);
        changed.Set();
    }

    private async Task FetchAsync(string sum, CancellationToken cancellationToken)
    {
        var result = "";
        try
        {
            await pastiche.FetchAsync(Checksum.Parse(sum), cancellationToken);
        }
        catch (Exception problem) when (problem is IOException or FormatException or UnauthorizedAccessException)
        {
            result = problem.Message;
        }
        _fetched[sum] = result;
        changed.Set();
        if (result.Length > 0)
            await Task.Delay(RetryDelay, node.Clock.Time, cancellationToken);
    }
}
