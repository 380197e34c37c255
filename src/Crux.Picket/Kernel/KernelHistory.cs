using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Picket.Kernel;

/// <summary>Turns the growing counters of one instance into states that rarely change. It does no IO.</summary>
/// <param name="isAdopted">Whether it ran before this daemon did, so that the first reading holds counts of an unknown age.</param>
internal sealed class KernelHistory(bool isAdopted)
{
    /// <summary>An action stays recent for so long after it last happened. So each kind changes at most twice in this time.</summary>
    public static readonly TimeSpan RecentTime = TimeSpan.FromMinutes(10);

    /// <summary>Throttling counts once it has taken <see cref="ThrottledShare"/> of the time for so long. A busy start takes less.</summary>
    public static readonly TimeSpan ThrottledTime = TimeSpan.FromSeconds(10);

    private const double ThrottledShare = 0.25;

    private readonly SortedDictionary<KernelActionKind, (long SinceUnixMs, Instant? Last)> _seen = [];
    private KernelCounts _ofEndedRuns;
    private int _run;
    private Instant? _readAt;
    private Instant? _throttledSince;

    /// <summary>Of all its runs. It never decreases.</summary>
    public KernelCounts Total { get; private set; }

    /// <param name="live">What the cgroup of its current run counts.</param>
    public List<KernelAction> Update(InstanceState state, KernelCounts live, Instant now, long unixMs)
    {
        var (before, recorded) = (
            Total,
            new KernelCounts(state.OomKills, state.RefusedForks, state.ThrottledMicroseconds)
        );
        // The launcher records a run only once it has ended.
        _ofEndedRuns = recorded.AtLeast(state.Runs == _run ? _ofEndedRuns : before);
        Total = before.AtLeast(_ofEndedRuns.Plus(live));
        var at = _readAt is null && isAdopted ? (Instant?)null : now;
        if (Total.OomKills > before.OomKills)
            Note(KernelActionKind.OomKill, at, unixMs);
        if (Total.RefusedForks > before.RefusedForks)
            Note(KernelActionKind.ForkRefused, at, unixMs);
        var throttled = TimeSpan.FromMicroseconds(Total.ThrottledMicroseconds - before.ThrottledMicroseconds);
        _throttledSince =
            _readAt is { } last && throttled > (now - last) * ThrottledShare ? _throttledSince ?? last : null;
        if (now - _throttledSince >= ThrottledTime)
            Note(KernelActionKind.Throttled, now, unixMs);
        (_run, _readAt) = (state.Runs, now);
        return
        [
            .. _seen.Select(it => new KernelAction
            {
                Kind = it.Key,
                SinceUnixMs = it.Value.SinceUnixMs,
                Recent = now - it.Value.Last < RecentTime,
            }),
        ];
    }

    private void Note(KernelActionKind kind, Instant? at, long unixMs)
    {
        var goesOn = _seen.TryGetValue(kind, out var seen) && at - seen.Last < RecentTime;
        _seen[kind] = (
            goesOn ? seen.SinceUnixMs
            : at is null ? 0
            : unixMs,
            at
        );
    }
}
