using System.Collections.Immutable;
using Crux.Intent;

namespace Crux.Scheduling.Nodes;

/// <summary>Remembers which node refused which service, so that it is asked again with back-off. It holds one entry for each pair.</summary>
public sealed class RefusalBook
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(5),
        MaxDelay = TimeSpan.FromMinutes(2);

    /// <summary>How long <c>crux status</c> tells of a refusal that was not repeated.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    private ImmutableSortedDictionary<string, ImmutableSortedDictionary<NodeId, Refusal>> _refusals =
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<NodeId, Refusal>>(StringComparer.Ordinal);

    /// <summary>The services that a node has recently refused.</summary>
    public IEnumerable<string> Services => _refusals.Keys;

    public RefusalBook Copy() => (RefusalBook)MemberwiseClone();

    /// <param name="release">What was refused. Another one ends the back-off.</param>
    public void Note(string service, NodeId node, Release release, string reason, Instant now)
    {
        var earlier = Of(service).GetValueOrDefault(node);
        var delay =
            earlier is null || now > earlier.Until + MaxDelay
                ? FirstDelay
                : TimeSpan.FromTicks(Math.Min(2 * earlier.Delay.Ticks, MaxDelay.Ticks));
        _refusals = _refusals.SetItem(
            service,
            Of(service).SetItem(node, new Refusal(release, reason, delay, now + delay))
        );
    }

    /// <summary>Drops a service's entries that are about another release, and those that were not repeated for long.</summary>
    public void Forget(string service, Release? release, Instant now)
    {
        var outdated = Of(service).Where(it => !it.Value.Release.Equals(release) || now >= it.Value.Until + Memory);
        var kept = Of(service).RemoveRange(outdated.Select(it => it.Key));
        _refusals = kept.IsEmpty ? _refusals.Remove(service) : _refusals.SetItem(service, kept);
    }

    /// <summary>The nodes that are not to be asked again yet.</summary>
    public List<(NodeId Node, string Reason)> Active(string service, Instant now) =>
        [.. Of(service).Where(it => it.Value.Until > now).Select(it => (it.Key, it.Value.Reason))];

    /// <summary>Also those that may be asked again.</summary>
    public List<(NodeId Node, string Reason)> Recent(string service) =>
        [.. Of(service).Select(it => (it.Key, it.Value.Reason))];

    public Instant NextExpiry(string service, Instant now) =>
        Of(service)
            .Values.Select(it => it.Until > now ? it.Until : it.Until + Memory)
            .DefaultIfEmpty(Instant.Never)
            .Min();

    private ImmutableSortedDictionary<NodeId, Refusal> Of(string service) =>
        _refusals.GetValueOrDefault(service, ImmutableSortedDictionary<NodeId, Refusal>.Empty);

    private sealed record Refusal(Release Release, string Reason, TimeSpan Delay, Instant Until);
}
