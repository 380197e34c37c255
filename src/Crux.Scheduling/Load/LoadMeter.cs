namespace Crux.Scheduling.Load;

/// <summary>Keeps one node's measurements, and decides when they have changed enough for proctor to need them.</summary>
public sealed class LoadMeter
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>Smaller changes, as a share of the last report or of the target, are not sent.</summary>
    private const double Noticeable = 0.05;

    /// <summary>A change of this share is urgent, if it begins or ends above the target.</summary>
    private const double Large = 0.2;

    /// <summary>So many reports of CPU may be ahead of the node's rate. Only urgent ones may use more than half.</summary>
    private const int Burst = 10;

    private readonly CpuGauge _cpu = new();
    private readonly RequestGauge _requests = new();
    private IReadOnlyDictionary<string, int> _targets = new Dictionary<string, int>();
    private NodeLoad _sent = new();
    private Instant _paidUntil;

    /// <summary>Whether it has nothing to measure, and nothing to take back.</summary>
    public bool IsIdle =>
        !_requests.IsCounting && _targets.Count == 0 && _sent is { Cpu.Count: 0, CountsRequests: false };

    /// <summary>Call it for a new stream, whose proctor knows nothing yet.</summary>
    public void Reset() => _sent = new();

    /// <summary>Takes a gateway's report. Returns whether a request waits that proctor has not heard of.</summary>
    public bool AddRequests(ulong gateway, IReadOnlyList<RequestSample> samples, Instant now)
    {
        _requests.Add(gateway, samples, now);
        return samples.Any(it => it.LacksInstance && !_sent.OpenMillis.ContainsKey(it.Service));
    }

    /// <summary>Call it once in each <see cref="Period"/>.</summary>
    /// <inheritdoc cref="CpuGauge.Take"/>
    public void EndPeriod(IEnumerable<CpuSample> samples, IReadOnlyDictionary<string, int> targets, Instant now)
    {
        _targets = targets;
        _cpu.Take(samples, targets, now);
        _requests.EndPeriod(now);
    }

    /// <summary>The report to send now; null if proctor can do without. It has all measurements.</summary>
    /// <param name="gap">The node's rate of reports for CPU. It grows with the flock, so that the leader's work does not.</param>
    public NodeLoad? Next(Instant now, TimeSpan gap)
    {
        var report = new NodeLoad { CountsRequests = _requests.IsCounting, Cpu = { _cpu.Services } };
        var haveRequestsChanged = AddOpen(report);
        var urgent = _cpu.Services.Keys.Where(IsUrgent).ToList();
        report.Urgent.AddRange(urgent);

        // Ingress nodes are few, and have no limit but the period.
        if (haveRequestsChanged)
            return _sent = report;
        var hasCpuChanged = _cpu.Services.Count != _sent.Cpu.Count || _cpu.Services.Keys.Any(IsWorthSending);
        var mayBeAhead = gap * (urgent.Count > 0 ? Burst : Burst / 2);
        if (!hasCpuChanged || _paidUntil > now + mayBeAhead)
            return null;
        _paidUntil = Instant.Max(_paidUntil, now) + gap;
        return _sent = report;
    }

    private static double MeanOf(CpuLoad? load) =>
        load is null ? 0 : ((double)load.WarmMillis + load.ColdMillis) / (load.Warm + load.Cold);

    private static bool Differ(double before, double now, double target, double share) =>
        Math.Abs(now - before) > share * Math.Max(before, target);

    // Returns whether they differ enough from the last report.
    private bool AddOpen(NodeLoad report)
    {
        var hasChanged = report.CountsRequests != _sent.CountsRequests;
        foreach (var (service, target, open) in _requests.Services)
        {
            report.OpenMillis[service] = (uint)Math.Min(1_000 * open, uint.MaxValue);
            var isKnown = _sent.OpenMillis.TryGetValue(service, out var sentMillis);
            var sent = sentMillis / 1_000.0;
            hasChanged |= !isKnown || (target > 0 && Differ(sent, open, target, Noticeable));
            if (!isKnown || (target > 0 && open > sent && Differ(sent, open, target, Large)))
                report.Urgent.Add(service);
        }
        return hasChanged || report.OpenMillis.Count != _sent.OpenMillis.Count;
    }

    private bool IsUrgent(string service)
    {
        var before = MeanOf(_sent.Cpu.GetValueOrDefault(service));
        var now = MeanOf(_cpu.Services[service]);
        var target = _targets[service];
        return Math.Max(before, now) > Scaler.RaiseAbove * target && Differ(before, now, target, Large);
    }

    // A use above the target is repeated, because proctor raises a count only for what was measured after the last rise.
    private bool IsWorthSending(string service)
    {
        var load = _cpu.Services[service];
        var target = _targets[service];
        return _sent.Cpu.GetValueOrDefault(service) is not { } sent
            || (sent.Warm, sent.Cold) != (load.Warm, load.Cold)
            || MeanOf(load) > Scaler.RaiseAbove * target
            || Differ(MeanOf(sent), MeanOf(load), target, Noticeable);
    }
}
