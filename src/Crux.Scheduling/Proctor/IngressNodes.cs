using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Proctor;

/// <summary>Decides which nodes serve routes.</summary>
internal sealed class IngressNodes
{
    private (AppliedList? List, IReadOnlyList<PlanNode>? Nodes, bool IsInDoubt) _source;

    /// <summary>Null while the nodes should go on as they are. Nobody changes the set.</summary>
    public IReadOnlySet<NodeId>? Chosen { get; private set; }

    /// <summary>Whether the nodes outside <see cref="Chosen"/> go on as they are. Under a hold, none stops serving.</summary>
    public bool OnlyAdds => _source.IsInDoubt;

    /// <summary>Returns the nodes for which the decision has changed.</summary>
    /// <param name="nodes">The same object for as long as no node changes.</param>
    public IEnumerable<NodeId> Update(Situation situation, IReadOnlyList<PlanNode> nodes)
    {
        var list = situation.Intent.IngressList;
        // A list that can't be read may have the statement.
        var isInDoubt =
            situation.Restraint == Restraint.StoreInDoubt
            || (list is null && situation.Intent.Lists.Values.Any(it => it is { Problem: not null, Body.Horde: "" }));
        if (
            ReferenceEquals(list, _source.List)
            && ReferenceEquals(nodes, _source.Nodes)
            && isInDoubt == _source.IsInDoubt
        )
            return [];
        var (before, hasDoubtChanged) = (Chosen, isInDoubt != _source.IsInDoubt);
        _source = (list, nodes, isInDoubt);
        var matching = list?.Ingress is { } ingress
            ? nodes.Where(ingress.Includes).Select(node => node.Id).ToHashSet()
            : [];
        // A mistyped set must not take the whole site off the web.
        Chosen = matching.Count == 0 && (isInDoubt || list is not null) ? null : matching;
        return nodes
            .Select(node => node.Id)
            .Where(node => hasDoubtChanged || before?.Contains(node) != Chosen?.Contains(node))
            .ToList();
    }
}
