using System.Collections.Immutable;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Flock.Authority;

/// <summary>
/// What holds at a node by orders whose signers may give them no more, and that the root key did not uphold. They came here before the word of that did;
/// members to which they came later have refused them, and go by something else.
/// </summary>
/// <param name="Rules">The sequence of the order about rules; null where the newest is by right.</param>
/// <param name="Admission">The same of the way of admission, with its roll of members.</param>
/// <param name="Nodes">Who is let in or shut out by such an order.</param>
public sealed record DisownedOrders(ulong? Rules, ulong? Admission, ImmutableArray<NodeId> Nodes)
{
    /// <summary>Of a node at which all is by right.</summary>
    public static DisownedOrders None { get; } = new(null, null, []);

    internal static DisownedOrders Of(OrderBook book, AdmissionBook verdicts)
    {
        var disowned = book.Orders.Except(book.Standing).ToList();
        var (rules, admission) = (book.Latest(OrderKind.Rules), book.Latest(OrderKind.Admission));
        var nodes = disowned.Where(order => order.Kind is OrderKind.Approve or OrderKind.Deny or OrderKind.Revoke)
            .SelectMany(order => OrderNodes.Read(order.Payload.Span).Where(id => verdicts.Find(id)?.Sequence == order.Sequence));
        return new(
            disowned.Find(order => order == rules)?.Sequence,
            admission is null ? null : disowned.Find(order => order == admission || MemberRoll.Belongs(order, admission))?.Sequence,
            [.. nodes.Distinct()]);
    }
}
