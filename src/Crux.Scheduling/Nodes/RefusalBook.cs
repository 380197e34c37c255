using Crux.Intent;

namespace Crux.Scheduling.Nodes;

/// <summary>Remembers which node refused which service, so that it is asked again with back-off. It holds at most one entry for each pair.</summary>
internal sealed class RefusalBook
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(5), MaxDelay = TimeSpan.FromMinutes(2);

    private readonly Dictionary<(string Service, NodeId Node), Refusal> _refusals = [];

    /// <param name="release">What was refused. Another one ends the back-off.</param>
    public void Note(string service, NodeId node, Release release, string reason, Instant now)
    {
        var delay = _refusals.TryGetValue((service, node), out var earlier) ? TimeSpan.FromTicks(Math.Min(2 * earlier.Delay.Ticks, MaxDelay.Ticks)) : FirstDelay;
        _refusals[(service, node)] = new Refusal(release, reason, delay, now + delay);
    }

    /// <summary>Drops the entries whose service has changed, and those that were not repeated for long.</summary>
    public void Forget(Func<string, Release?> releaseOf, Instant now)
    {
        foreach (var (key, refusal) in _refusals)
        {
            if (!refusal.Release.Equals(releaseOf(key.Service)) || now > refusal.Until + MaxDelay)
                _refusals.Remove(key);
        }
    }

    public List<(string Service, NodeId Node, string Reason)> Active(Instant now) =>
        [.. _refusals.Where(it => it.Value.Until > now).Select(it => (it.Key.Service, it.Key.Node, it.Value.Reason))];

    public Instant NextExpiry(Instant now) => _refusals.Values.Select(refusal => refusal.Until).Where(until => until > now).DefaultIfEmpty(Instant.Never).Min();

    private sealed record Refusal(Release Release, string Reason, TimeSpan Delay, Instant Until);
}
