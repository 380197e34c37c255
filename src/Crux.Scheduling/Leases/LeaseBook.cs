using Crux.Picket;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Leases;

/// <summary>Gives the lease of each exclusive service to one instance at a time. This alone keeps two from running at once, whatever is assigned.</summary>
/// <param name="inheritedUntil">Until when a lease of an earlier proctor may hold.</param>
internal sealed class LeaseBook(Instant inheritedUntil)
{
    /// <summary>How long a lease holds, from the moment at which the dean asked. It outlasts an election of the flock's leader.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(20);

    /// <summary>How long proctor waits for a holder that is silent: the lease, and a margin for clock drift and for SIGKILL to act.</summary>
    public static readonly TimeSpan Expiry = Length + TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, (NodeId Node, string Id, Instant Until)> _holders = [];

    /// <summary>Answers a node's report with the ids whose lease is granted or renewed.</summary>
    public List<string> Grant(NodeRecord node, Instant now)
    {
        var granted = new List<string>();
        foreach (var (service, holder) in _holders.ToList())
        {
            var report = node.Reported.GetValueOrDefault(holder.Id);
            if (holder.Until <= now)
            {
                _holders.Remove(service);
            }
            else if (holder.Node == node.Id && HasEnded(report))
            {
                _holders[service] = holder with { Id = "", Until = Instant.Max(now, inheritedUntil) };
            }
            else if (holder.Node == node.Id && report is { Assignment: null, Status.Phase: InstancePhase.Stopping })
            {
                // So that it gets all of its 'stop within'.
                _holders[service] = holder with { Until = now + Expiry };
                granted.Add(holder.Id);
            }
        }
        foreach (var (id, assignment) in node.Assigned)
        {
            if (!assignment.Exclusive || node.Reported.GetValueOrDefault(id) is not { Started: true, Assignment: not null } report)
                continue;
            // A process that runs has a valid lease, so before this proctor has granted one it must be the earlier proctor's holder.
            var isFree = _holders.TryGetValue(assignment.Service, out var holder) ? holder.Id is "" || holder.Id == id : now >= inheritedUntil || report.Status.Pid != 0;
            if (!isFree)
                continue;
            _holders[assignment.Service] = (node.Id, id, now + Expiry);
            granted.Add(id);
        }
        return granted;
    }

    private static bool HasEnded(InstanceReport? report) => report is null or { Assignment: null, Status.Phase: InstancePhase.Stopped };
}
