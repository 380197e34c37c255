namespace Crux.Khan.Planning;

/// <summary>Plans a sidecar: it gets the indexes and the nodes of its main service, where there is room for it.</summary>
internal static class SidecarPlanner
{
    /// <param name="main">What the main service holds.</param>
    /// <param name="room">With this many instances, its horde's quota allows no further one.</param>
    public static ServicePlan Plan(ServiceInput input, IReadOnlyList<Reservation> main, NodeTable nodes, int room)
    {
        var service = input.Service;
        var sets = new SetEvaluator(nodes, _ => []);
        var allowed = new AllowedNodes(service, nodes.Count, sets);
        var occupancy = new Occupancy(service, nodes, sets);
        var choice = new NodeChoice(input, nodes, allowed, occupancy);
        var present = input.Present.ToHashSet();
        var wanted = main.DistinctBy(it => it.Index).Select(it => new Slot(service.Name, it.Index, it.Node)).ToList();
        var slots = new List<Slot>();
        var refused = new List<Misplacement>();
        // Those that run keep their room.
        foreach (var slot in wanted.OrderBy(slot => (!present.Contains(slot), slot.Index)))
        {
            var node = nodes.IndexOf(slot.Node);
            if (((present.Contains(slot) ? null : FindBar(node)) ?? occupancy.FindObstacle(node)) is { } reason)
            {
                refused.Add(new(slot, MisplacementKind.NoOtherNode, reason));
                continue;
            }
            slots.Add(slot);
            occupancy.Add(node);
        }
        occupancy.Release();

        var where = $"beside {HordeNames.LocalOf(service.Program.Beside!)}";
        var rules = refused.DistinctBy(it => it.Slot.Node).CountBy(it => it.Reason).Select(it => (it.Key, it.Value));
        var used = wanted.DistinctBy(slot => slot.Node).Count();
        return new ServicePlan(
            service,
            wanted.Count,
            [.. slots.OrderBy(slot => slot.Index)],
            [(where, nodes.Count - used), .. rules],
            0
        )
        {
            Misplaced = [.. refused.Where(it => present.Contains(it.Slot))],
            AllowedNodes = used,
        };

        // A main instance that stays on a draining node keeps its sidecar. That node itself then checks what the sidecar needs.
        string? FindBar(int node) =>
            slots.Count >= room
                ? "the horde's quota is used up"
                : (nodes.Active[node] ? allowed.FindRule(node) : null) ?? choice.FindBar(node);
    }
}
