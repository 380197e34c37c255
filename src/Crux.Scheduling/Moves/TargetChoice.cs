using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Moves;

/// <summary>Finds a node for the volumes of one instance, or says why a node can't take them.</summary>
/// <param name="group">The services that go along because they mount a named volume; null if none does.</param>
internal sealed class TargetChoice(
    string name,
    int index,
    Situation situation,
    PlanningTable table,
    MoveBook moves,
    MovingGroup? group
)
{
    /// <summary>Null if no statement has volumes of its own here any more, or if the service is planned with its group.</summary>
    private readonly ListedService? _service =
        situation.Catalog.Services.GetValueOrDefault(name)?.Effective is { Statement.Program.Volumes.Count: > 0 } listed
        && group?.Contains(name) is not true
            ? listed
            : null;

    /// <summary>Why a node can neither send nor receive volumes, in sentences; null if it can.</summary>
    public static string? FindInability(NodeRecord node) =>
        node.Report.Moves is { Obstacle: { Length: > 0 } obstacle } ? obstacle : null;

    /// <summary>Null with the reason if there is none.</summary>
    public NodeRecord? Choose(VolumeMove move, out string problem)
    {
        var nodes = situation.Book.Nodes.Values;
        if (move.To.Length > 0)
        {
            var named = nodes
                .Where(it => it.AwaySince is null && (it.Inventory.Name == move.To || it.Id.ToString() == move.To))
                .ToList();
            problem =
                named.Count == 0 ? $"No connected node is called {move.To}. See 'crux members'."
                : named.Count > 1 ? $"Several nodes are called {move.To}. Name one by its id."
                : FindProblem(named[0], move) ?? "";
            return problem.Length == 0 ? named[0] : null;
        }
        var barred = nodes
            .Select(node => (Node: node.Id, Reason: FindBar(node, move)!))
            .Where(it => it.Reason is not null)
            .ToList();
        var rules = barred.Select(it => it.Reason);
        // Volumes may have a disk of their own, so too little room only makes a node the last resort.
        var tight = nodes.Where(node => node.Disk.FreeBytes < move.Bytes).Select(node => node.Id).ToHashSet();
        NodeId? chosen;
        if (group is not null)
        {
            chosen = group.PlannerIn(table).Choose(barred, tight, out var reasons);
            rules = [reasons];
        }
        else if (_service is null)
        {
            chosen = nodes
                .ExceptBy(barred.Select(it => it.Node), node => node.Id)
                .MaxBy(node => node.Disk.FreeBytes)
                ?.Id;
        }
        else
        {
            var plan = table.Copy().Plan(InputWithout() with { Refusals = barred, Avoided = tight });
            chosen = plan.Slots.Where(slot => slot.Index == index).Select(slot => (NodeId?)slot.Node).FirstOrDefault();
            rules = plan.Rules.Where(it => it.Removed > 0).Select(it => it.Rule);
        }
        problem = chosen is null
            ? $"No other node can take it: {string.Join("; ", rules.Distinct().Select(it => it.TrimEnd('.')))}."
            : "";
        return chosen is { } id ? situation.Book.Nodes[id] : null;
    }

    /// <summary>In sentences; null if the node can take the instance, and no other of its service loses its place by that.</summary>
    public string? FindProblem(NodeRecord node, VolumeMove move) =>
        (FindBar(node, move) ?? FindMisfit(node.Id)) is { } reason
            ? $"{node.Inventory.Name} can't take it: {reason.TrimEnd('.')}."
            : null;

    /// <summary>The rule or the lack of room that keeps the services off a node; null if they fit.</summary>
    public string? FindMisfit(NodeId node) => group?.PlannerIn(table).FindObstacle(node) ?? FindRule(node);

    private string? FindBar(NodeRecord node, VolumeMove move) =>
        node.Id == MoveRecords.NodeOf(move.FromId) ? "the volumes are there now"
        : node.AwaySince is not null ? "it is away"
        : situation.Intent.Drains.ContainsKey(node.Id) ? "it is draining"
        : !situation.Intent.Hordes.Map.Contains(HordeNames.HordeOf(name), node.Id) ? "it is in another horde"
        : moves.CopiesOn(node.Id, index) is [{ Seal: 0 }, ..] ? "it has an orphaned copy (see 'crux volume ls')"
        : FindInability(node) ?? situation.Refusals.Active(name, situation.Now).Find(it => it.Node == node.Id).Reason;

    private string? FindRule(NodeId node)
    {
        if (_service is null)
            return null;
        var others = InputWithout();
        var slot = new Slot(name, index, node);
        var after = table
            .Copy()
            .Plan(others with { Present = [.. others.Present, slot], Bound = [.. others.Bound, (slot, "it moves")] });
        if (!after.Slots.Contains(slot))
            return after.Misplaced.FirstOrDefault(it => it.Slot == slot)?.Reason
                ?? "its statement does not allow it there";
        var settled = others.Bound.Select(it => it.Slot).Intersect(table.Copy().Plan(others).Slots);
        return settled
            .Except(after.Slots)
            .Select(lost =>
                after.Misplaced.FirstOrDefault(it => it.Slot == lost)?.Reason
                ?? $"{name}.{lost.Index} would lose its place"
            )
            .FirstOrDefault();
    }

    // The count must reach the index also between the runs of a job, or after it was lowered. A move uses no further quota.
    private ServiceInput InputWithout()
    {
        var input = situation.InputFor(_service!);
        var statement = input.Service;
        return input with
        {
            Service = statement with
            {
                Min = Math.Max(statement.Min, index + 1),
                Max = Math.Max(statement.Max, index + 1),
                Quota = null,
            },
            Present = [.. input.Present.Where(slot => slot.Index != index)],
            Bound = [.. input.Bound.Where(it => it.Slot.Index != index)],
            Pinned = input.Pinned.Where(other => other != index).ToHashSet(),
        };
    }
}
