using System.Diagnostics.Metrics;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Linux;
using Crux.Monitoring.Surveys;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Picket;
using Crux.Picket.Hosting;
using Crux.Scheduling;
using Crux.Scheduling.Rollouts;
using Crux.Store;

namespace Crux.Monitoring.Telemetry;

/// <summary>The instruments for instances, services and the node's state. Their names are a contract: see docs/guides/monitoring.md.</summary>
internal sealed class NodeMetrics : IDisposable
{
    public const string Name = "Crux.Node";

    /// <summary>The instruments of one collection share a reading.</summary>
    private static readonly TimeSpan ReadingAge = TimeSpan.FromMilliseconds(250);

    private readonly GroupInfoSystem _info;
    private readonly PasticheSystem _pastiche;
    private readonly PicketSystem _picket;
    private readonly Meter _meter = new(Name);
    private readonly NodeContext _node;
    private volatile IReadOnlyList<InstanceStatus> _statuses = [];

    public NodeMetrics(
        NodeContext node,
        GroupInfoSystem info,
        PicketSystem picket,
        PasticheSystem pastiche,
        OverviewSource overviews
    )
    {
        _info = info;
        _pastiche = pastiche;
        _picket = picket;
        _node = node;
        AddNode();
        AddInstances(Shared(picket.ReadUsage));
        AddKernel(picket);
        CopyMetrics.AddTo(
            _meter,
            Shared<IEnumerable<VolumeState>>(() =>
                overviews.Find(new() { IncludeVolumes = true, OnlySummary = true })
                    is { State.Holding.Length: 0 } overview
                    ? overview.State.Volumes
                    : []
            )
        );
        AddServices(
            Shared(() =>
                overviews.Find(new()) is { State.Holding.Length: 0 } overview ? overview : new() { State = new() }
            )
        );
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await foreach (var statuses in _picket.WatchAsync(stopping))
            _statuses = [.. statuses.Where(status => status.Phase != InstancePhase.Stopped)];
    }

    public void Dispose() => _meter.Dispose();

    // Not the instance's id or version, which would start new series at each update.
    private static (string, int) SlotOf(InstanceStatus status) => (ServiceNames.ApiOf(status.Instance), status.Index);

    private static IEnumerable<Measurement<double>> BySlot(
        IEnumerable<KeyValuePair<(string Service, int Index), double>> values
    ) =>
        values.Select(it => new Measurement<double>(
            it.Value,
            new("crux.service", it.Key.Service),
            new("crux.index", it.Key.Index)
        ));

    private static Measurement<double> Tagged(double value, string key, string tag) =>
        new(value, new KeyValuePair<string, object?>(key, tag));

    private void AddNode()
    {
        var view = _node.View;
        _meter.CreateObservableGauge(
            "crux.flock.has_leader",
            () => view.Current.Grade == LeaderGrade.Fenced ? 1 : 0,
            description: "1 if this node knows an elected leader."
        );
        _meter.CreateObservableGauge(
            "crux.flock.is_leader",
            () => view.Current.Leader == _node.Facts.Id ? 1 : 0,
            description: "1 on the leader."
        );
        _meter.CreateObservableGauge(
            "crux.flock.unreachable",
            () =>
                view.Current.UnnamedUnreachable
                + view.Current.Members.Count(it => it.Status == MemberStatus.Unreachable),
            "{node}",
            "Unreachable members."
        );
        (string Name, INodeSystem System)[] systems = [("info", _info), ("pastiche", _pastiche), ("picket", _picket)];
        _meter.CreateObservableGauge(
            "crux.node.warnings",
            () => systems.Select(it => Tagged(it.System.Warnings.Count(), "crux.system", it.Name)),
            "{warning}",
            "Warnings of a system in crux status."
        );
        var totals = new RunningTotals<(string Service, string Outcome)>();
        _meter.CreateObservableCounter(
            "crux.trust.calls",
            MeasureCalls,
            "{call}",
            "Calls to this node's services, by what the trust rules decided."
        );

        IEnumerable<Measurement<double>> MeasureCalls()
        {
            var counts =
                from it in NodeAnswers.Outcomes(_node.Calls)
                let series = (ServiceNames.ApiOf(it.Calls.Target.Name), it.Outcome)
                let source = $"{it.Calls.Caller} {it.Calls.Target} {it.Outcome} {it.Calls.Path}"
                select (series, source, (double)it.Calls.Count);
            foreach (var total in totals.Update(counts))
                yield return new(
                    total.Value,
                    new("crux.service", total.Key.Service),
                    new("crux.outcome", total.Key.Outcome)
                );
        }
    }

    private void AddInstances(Func<IReadOnlyList<ResourceUse>> usage)
    {
        void Sum(string name, string unit, string description, Func<ResourceUse, double> value) =>
            _meter.CreateObservableGauge(
                name,
                () => BySlot(usage().AggregateBy(it => SlotOf(it.Status), 0.0, (sum, it) => sum + value(it))),
                unit,
                description
            );

        var (cpu, restarts) = (new RunningTotals<(string, int)>(), new RunningTotals<(string, int)>());
        _meter.CreateObservableCounter(
            "crux.instance.cpu.time",
            () =>
                BySlot(
                    cpu.Update(
                        usage().Select(it => (SlotOf(it.Status), $"{it.Status.Id} {it.Status.Pid}", it.CpuSeconds))
                    )
                ),
            "s",
            "CPU time of an instance."
        );
        _meter.CreateObservableCounter(
            "crux.instance.restarts",
            () => BySlot(restarts.Update(_statuses.Select(it => (SlotOf(it), it.Id, (double)it.Restarts)))),
            "{restart}",
            "Restarts after an instance's process ended."
        );
        Sum("crux.instance.cpu.limit", "{cpu}", "The cores that an instance may use; 0 for no limit.", it =>
            it.CpuLimitMillis / 1000.0
        );
        Sum("crux.instance.memory.usage", "By", "The working set of an instance.", it => it.MemoryBytes);
        Sum("crux.instance.memory.limit", "By", "The memory that an instance may use; 0 for no limit.", it =>
            it.MemoryLimitBytes
        );
    }

    private void AddKernel(PicketSystem picket)
    {
        void Add(string name, string unit, string description, Func<KernelCounts, double> value)
        {
            var totals = new RunningTotals<(string, int)>();
            _meter.CreateObservableCounter(
                name,
                () =>
                    BySlot(
                        totals.Update(
                            _statuses.Select(it =>
                                (SlotOf(it), it.Id, value(picket.KernelTotals.GetValueOrDefault(it.Id)))
                            )
                        )
                    ),
                unit,
                description
            );
        }

        Add(
            "crux.instance.oom_kills",
            "{process}",
            "An instance's processes that were killed for lack of memory.",
            it => it.OomKills
        );
        Add(
            "crux.instance.refused_forks",
            "{fork}",
            "Processes and threads that the limit on their number refused.",
            it => it.RefusedForks
        );
        Add("crux.instance.cpu.throttled_time", "s", "How long an instance waited at its CPU limit.", it =>
            it.ThrottledMicroseconds / 1e6
        );
    }

    private void AddServices(Func<Overview> overview)
    {
        void Add(string name, string? unit, string description, Func<ServiceState, int> value, bool ofJobs = false) =>
            _meter.CreateObservableGauge(
                name,
                () =>
                    overview()
                        .State.Services.Where(it => (it.Job is not null) == ofJobs)
                        .Select(it => Tagged(value(it), "crux.service", it.Name)),
                unit,
                description
            );

        Add("crux.placement.wanted", "{instance}", "The instances that a service should have.", it => it.Wanted);
        Add("crux.placement.serving", "{instance}", "Its instances that serve any version.", it =>
            overview().ServingByService.GetValueOrDefault(it.Name)
        );
        Add("crux.placement.ready", "{instance}", "Its instances that serve the wanted version.", it => it.Ready);
        Add("crux.placement.unplaced", "{instance}", "Its instances that no node can take.", it => it.Unplaced);
        Add("crux.placement.asleep", null, "1 while it sleeps.", it => it.Load?.Asleep == true ? 1 : 0);
        Add("crux.placement.capped", null, "1 while its load asks for more than 'max' or the nodes allow.", it =>
            it.Load?.Limit is LoadLimit.Max or LoadLimit.Room ? 1 : 0
        );
        Add(
            "crux.job.failed",
            null,
            "1 if a job's last finished run failed.",
            it => it.Job.Record?.Runs.FirstOrDefault(run => run.EndedUnixMs != 0)?.Failure.Length > 0 ? 1 : 0,
            ofJobs: true
        );
        Add("crux.rollout.active", null, "1 during a service's rollout.", it =>
            it.Rollout?.Summary.Phase is RolloutPhase.Rolling or RolloutPhase.Reverting ? 1 : 0
        );
        Add(
            "crux.rollout.stalled",
            null,
            "1 if its rollout has failed or missed its deadline, and can't be reverted.",
            it => it.Rollout?.State is RolloutStates.Stalled or RolloutStates.Halted ? 1 : 0
        );
        Add("crux.rollout.reverted", null, "1 if its last rollout was reverted.", it =>
            it.Rollout?.Summary.Phase is RolloutPhase.Reverting or RolloutPhase.Reverted ? 1 : 0
        );
    }

    private Func<T> Shared<T>(Func<T> read)
    {
        Tuple<T, Instant>? last = null;
        return () =>
            (
                last is { } known && _node.Clock.Now() < known.Item2
                    ? known
                    : last = new(read(), _node.Clock.Now() + ReadingAge)
            ).Item1;
    }
}
