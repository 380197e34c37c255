using Crux.Contracts.Instances;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Leases;

/// <summary>
/// Gives the lease of each exclusive service to one instance on one node at a time.
/// This alone keeps two from running at once, whatever is assigned. It needs no plan, so it never waits for one.
/// </summary>
/// <param name="began">When this proctor raised the epoch.</param>
public sealed class LeaseBook(ulong epoch, Instant began)
{
    /// <summary>How long a lease holds, from the moment at which the dean asked. It outlasts an election of the flock's leader.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(20);

    /// <summary>How long proctor waits for a holder that is silent: the lease, and a margin for clock drift and for SIGKILL to act.</summary>
    public static readonly TimeSpan Expiry = Length + TimeSpan.FromSeconds(2);

    /// <summary>An entry whose time is over counts as none.</summary>
    private readonly Dictionary<string, Holder> _holders = [];

    /// <summary>The services whose lease each node has had since its last report, so that a report costs only its own leases.</summary>
    private readonly Dictionary<NodeId, SortedSet<string>> _servicesOf = [];

    /// <summary>Until when a lease of an earlier proctor may hold. Even a new store may have had a predecessor.</summary>
    private Instant _inheritedUntil = began + Expiry;
    private bool _isSuperseded;

    /// <summary>Call it when every member has reported that it never obeyed a proctor.</summary>
    public void InheritNothing() => _inheritedUntil = began;

    /// <summary>Answers a node's report with the ids whose lease is granted or renewed.</summary>
    /// <param name="node">What proctor has planned for the node; null if it has not looked at it yet.</param>
    /// <param name="isFenced">Whether the flock's lease says that this node still leads.</param>
    public List<string> Grant(NodeId from, DeanReport report, NodeRecord? node, bool isFenced, Instant now)
    {
        _isSuperseded |= report.Epoch > epoch;
        if (_isSuperseded || !isFenced)
            return [];
        var granted = ReviewHolders(from, report, now);
        foreach (
            var instance in report.Instances.Where(instance =>
                instance is { Started: true, Assignment.Exclusive: true }
            )
        )
        {
            var id = instance.Assignment.Id;
            var isRunning = instance.Status.Pid != 0;
            var isWanted = node is null ? isRunning : node.Instances.GetValueOrDefault(id)?.Assignment is not null;
            if (!isWanted || !IsFree(instance.Assignment.Service, from, id, isRunning, now))
                continue;
            _holders[instance.Assignment.Service] = new Holder(from, id, now + Expiry);
            _servicesOf.TryAdd(from, new(StringComparer.Ordinal));
            _servicesOf[from].Add(instance.Assignment.Service);
            granted.Add(id);
        }
        return granted;
    }

    private bool IsFree(string service, NodeId node, string id, bool isRunning, Instant now)
    {
        // An id alone does not name a holder: two stores may have issued the same one.
        if (_holders.TryGetValue(service, out var holder) && now < holder.Until)
            return holder.Id is null || (holder.Node == node && holder.Id == id);
        // A process that runs has a valid lease, so before this proctor has granted one it must be the earlier proctor's holder.
        return now >= _inheritedUntil || isRunning;
    }

    // Ends the leases that have expired or whose process has exited, and returns those that a stopping process keeps.
    private List<string> ReviewHolders(NodeId from, DeanReport report, Instant now)
    {
        var renewed = new List<string>();
        if (!_servicesOf.TryGetValue(from, out var services))
            return renewed;
        services.RemoveWhere(service => _holders.GetValueOrDefault(service)?.Node != from);
        foreach (var service in services)
        {
            var holder = _holders[service];
            var instance = report.Instances.FirstOrDefault(instance => instance.Status.Id == holder.Id);
            if (holder.Until <= now)
            {
                _holders.Remove(service);
            }
            else if (instance is null or { Assignment: null, Status.Phase: InstancePhase.Stopped })
            {
                // The entry stays while leases may be inherited, since it proves that this one is not.
                _holders[service] = holder with { Id = null, Until = Instant.Max(now, _inheritedUntil) };
            }
            else if (instance is { Assignment: null, Status.Phase: InstancePhase.Stopping })
            {
                // So that it gets all of its 'stop within'.
                _holders[service] = holder with { Until = now + Expiry };
                renewed.Add(instance.Status.Id);
            }
        }
        return renewed;
    }

    /// <param name="Id">Null once its process has exited.</param>
    private sealed record Holder(NodeId Node, string? Id, Instant Until);
}
