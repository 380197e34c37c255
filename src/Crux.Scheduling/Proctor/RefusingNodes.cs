using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Names the nodes that refuse to start instances. Other nodes take those, so no service need be short.</summary>
internal static class RefusingNodes
{
    public static IEnumerable<Trouble> Find(ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        var refusals =
            from service in situation.Refusals.Services
            let recent = situation.Refusals.Recent(service)
            // What several nodes refuse and none runs is at fault itself, and is named as short.
            where recent.Count == 1 || snapshot.Outcomes.GetValueOrDefault(service)?.ReadyIndexes > 0
            from refusal in recent
            let node = situation.Book.Nodes.GetValueOrDefault(refusal.Node)
            // A full disk is named as that.
            where node is { AwaySince: null, Disk.IsFull: false } && !HasRecovered(node, service)
            select (Node: node.Inventory.Name, Service: service, refusal.Reason);
        return refusals
            .DistinctBy(it => it.Node)
            .Select(it => new Trouble
            {
                Kind = "node-refuses",
                Subject = it.Node,
                Text = $"{it.Node} has refused to start {it.Service}: {it.Reason.TrimEnd('.')}.",
                Advice = $"See 'journalctl -u fulcrum' on {it.Node}.",
            });

        // An instance that waits for its replacement was started before the refusal.
        bool HasRecovered(NodeRecord node, string service) =>
            node.Assigned.Any(it =>
                it.Service == service
                && it.Report is { Started: true }
                && snapshot.Outcomes.GetValueOrDefault(service)?.Outdated.Contains(it.Id) != true
            );
    }
}
