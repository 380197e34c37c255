using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Load;
using Crux.Services;

namespace Crux.Placement.Dean;

/// <summary>Runs a node's <see cref="LoadMeter"/>. It has no timer while the node has nothing to measure.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class LoadReporter
{
    private readonly NodeContext _node;
    private readonly IPicket _picket;
    private readonly IngressLink _ingress;
    private readonly Wakeup _wakeup;
    private readonly Lock _gate = new();
    private readonly LoadMeter _meter = new();

    public LoadReporter(NodeContext node, IPicket picket, IngressLink ingress)
    {
        _node = node;
        _picket = picket;
        _ingress = ingress;
        _wakeup = new(node.Clock.Time);
        ingress.RequestsCounted = AddRequests;
    }

    /// <summary>Reports to one proctor, until it is cancelled or a report fails.</summary>
    public Task RunAsync(Func<NodeLoad, CancellationToken, Task> send, CancellationToken cancellationToken) =>
        Loops.UntilFirstEndsAsync(cancellationToken, token => ReportAsync(send, token), FollowDutiesAsync);

    private void AddRequests(ulong gateway, IReadOnlyList<RequestSample> samples)
    {
        lock (_gate)
        {
            var wasIdle = _meter.IsIdle;
            if (_meter.AddRequests(gateway, samples, _node.Clock.Now()) || wasIdle)
                _wakeup.Set();
        }
    }

    private async Task FollowDutiesAsync(CancellationToken cancellationToken)
    {
        await foreach (var duties in _ingress.Duties.WatchAsync(cancellationToken))
        {
            if (duties.CpuTargets.Count > 0)
                _wakeup.Set();
        }
    }

    private async Task ReportAsync(Func<NodeLoad, CancellationToken, Task> send, CancellationToken cancellationToken)
    {
        lock (_gate)
            _meter.Reset();
        for (var due = Instant.Zero; ; )
        {
            var now = _node.Clock.Now();
            // A timer may fire a little early.
            if (now + (LoadMeter.Period / 20) >= due)
            {
                Measure();
                due = now + LoadMeter.Period;
            }
            NodeLoad? report;
            lock (_gate)
                report = _meter.Next(now, Stagger.SpreadOf(_node.View.Current));
            if (report is not null)
                await send(report, cancellationToken);
            await _wakeup.WaitAsync(WaitUntil(due), cancellationToken);
        }
    }

    private TimeSpan WaitUntil(Instant due)
    {
        var now = _node.Clock.Now();
        lock (_gate)
        {
            var isIdle = _meter.IsIdle && _ingress.Duties.Current.CpuTargets.Count == 0;
            return isIdle ? Timeout.InfiniteTimeSpan : Instant.Max(due, now) - now;
        }
    }

    private void Measure()
    {
        var targets = _ingress.Duties.Current.CpuTargets;
        var uses = targets.Count == 0 ? [] : _picket.ReadUsage(IsMeasured);
        var now = _node.Clock.Now();
        var samples = uses.Select(use => new CpuSample(
            ServiceOf(use.Status),
            use.Status.Id,
            use.Status.Pid,
            use.CpuSeconds
        ));
        lock (_gate)
            _meter.EndPeriod(samples, targets, now);

        bool IsMeasured(InstanceStatus status) =>
            status.Phase == InstancePhase.Serving && targets.ContainsKey(ServiceOf(status));
        static string ServiceOf(InstanceStatus status) => ServiceNames.ApiOf(status.Instance);
    }
}
