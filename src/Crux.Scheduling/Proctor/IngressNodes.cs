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

    /// <summary>Returns the nodes for which the decision has changed.</summary>
    /// <param name="nodes">The same object for as long as no node changes.</param>
    public IEnumerable<NodeId> Update(Situation situation, IReadOnlyList<PlanNode> nodes)
    {
        var list = situation.Intent.IngressList;
        // A list that can't be read may have the statement.
        var isInDoubt = situation.Restraint == Restraint.StoreInDoubt
            || (list is null && situation.Intent.Lists.Values.Any(it => it is { Problem: not null, Body.Horde: "" }));
        if (ReferenceEquals(list, _source.List) && ReferenceEquals(nodes, _source.Nodes) && isInDoubt == _source.IsInDoubt)
            return [];
        _source = (list, nodes, isInDoubt);
        var before = Chosen;
        var matching = list?.Ingress is { } ingress ? nodes.Where(ingress.Includes).Select(node => node.Id).ToHashSet() : [];
        // A mistyped set must not take the whole site off the web.
        Chosen = isInDoubt || (list is not null && matching.Count == 0) ? null : matching;
        return nodes.Select(node => node.Id).Where(node => before?.Contains(node) != Chosen?.Contains(node)).ToList();
    }
}
