using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Links;

namespace Crux.Placement.Tests.Chaos;

/// <summary>One dean's stream to one proctor. When it breaks, what was on its way is lost.</summary>
internal sealed class ChaosLink(SimulatedNode node, ChaosProctor proctor)
{
    private static readonly TimeSpan ReportPeriod = TimeSpan.FromSeconds(2);

    private readonly ReportCodec _deanReports = new(),
        _proctorReports = new();
    private readonly ShareCodec _proctorShares = new(),
        _deanShares = new();
    private readonly DelayLine<DeanReport> _up = new();
    private readonly DelayLine<ProctorMessage> _down = new();
    private DeanReport? _last;
    private Instant _lastAt;
    private bool _hasReported;

    public SimulatedNode Node => node;

    public ChaosProctor Proctor => proctor;

    public bool IsBroken { get; set; }

    public void Send(Share share, Instant due)
    {
        foreach (var message in _proctorShares.Encode(share))
            _down.Send(message.Clone(), due);
    }

    public void Send(LeaseGrant lease, Instant due) => _down.Send(new ProctorMessage { Lease = lease }, due);

    /// <summary>What <c>ProctorLink</c> does on the node.</summary>
    public void RunDean(Instant now, Instant due)
    {
        foreach (var message in _down.Receive(now).TakeWhile(_ => !IsBroken))
        {
            IsBroken =
                _deanShares.Decode(message) is { } share && !node.TryTake(share, SimulatedFlock.SignaturesOn(node));
            foreach (var id in message.Lease?.Ids ?? [])
                node.ExtendLease(id, new Instant(message.Lease!.SentTicks) + LeaseBook.Length);
        }
        var report = node.Report(now);
        var needsLease =
            now >= _lastAt + ReportPeriod
            && report.Instances.Any(it => it.Assignment?.Exclusive == true || it.Assignment is null);
        if (IsBroken || (_last is not null && report.SaysTheSameAs(_last) && !needsLease))
            return;
        _last = report;
        _lastAt = now;
        _up.Send(_deanReports.Encode(report), due);
    }

    /// <summary>The reports that have reached proctor.</summary>
    public IEnumerable<(DeanReport Report, bool IsFirst)> Arrivals(Instant now) =>
        _up.Receive(now)
            .Select(message => (_proctorReports.Decode(message)!, !Interlocked.Exchange(ref _hasReported, true)));
}
