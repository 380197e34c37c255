using System.Buffers.Binary;
using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Trust;

/// <summary>What a record of orders tells of how the rules came about. Signatures are not looked at.</summary>
public static class RuleHistory
{
    /// <summary>The orders about rules whose changes are lost: the newest was made without them. Where the record has a gap, nothing is said of what lies before it.</summary>
    public static IReadOnlyList<OperatorOrder> FindOverruled(IEnumerable<OperatorOrder> orders) =>
        [.. orders.Where(order => order.Kind == OrderKind.Rules).GroupBy(order => order.Lineage).SelectMany(FindOverruledInOneFlock)];

    private static IEnumerable<OperatorOrder> FindOverruledInOneFlock(IEnumerable<OperatorOrder> orders)
    {
        var changes = new List<(OperatorOrder Order, ulong Set, RuleOrder Terms)>();
        foreach (var order in orders.OrderDescending(Comparer<OperatorOrder>.Create(OperatorOrder.Compare)))
        {
            if (RuleOrder.TryRead(order.Payload.Span, out var terms))
                changes.Add((order, BinaryPrimitives.ReadUInt64BigEndian(terms.Hash), terms));
        }
        // From the newest set back through those that it was made from, as far as the record goes.
        var ancestors = new HashSet<ulong>();
        var knownFrom = long.MaxValue;
        foreach (var (_, set, terms) in changes)
        {
            if (ancestors.Count > 0 && !ancestors.Contains(set))
                continue;
            ancestors.UnionWith([set, terms.Before]);
            knownFrom = Math.Min(knownFrom, terms.Revision - 1L);
        }
        return changes.Where(change => change.Terms.Revision >= knownFrom && !ancestors.Contains(change.Set)).Select(change => change.Order);
    }
}
