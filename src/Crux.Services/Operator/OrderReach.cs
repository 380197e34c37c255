using Crux.Machines.Flock.Authority;
using Grpc.Core;

namespace Crux.Services.Operator;

/// <summary>Whether the flock will hear of an order that this node is given. Who believes a revocation to hold that nobody heard of is worse off than who was refused.</summary>
/// <remarks>Thread-safe. ADR 0054, ADR 0056.</remarks>
internal sealed class OrderReach(NodeFacts node, IOrderDesk orders, IKeyDesk keys)
{
    /// <summary>Asked before the order is taken, which may itself shut this node or the voters out.</summary>
    /// <param name="kind">What is ordered.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    /// <returns>Why the flock may not hear of it now, and what to do; empty where nothing is known to be in the way.</returns>
    /// <exception cref="RpcException">Only an operator can end what keeps this node out, so the order is not to be taken.</exception>
    /// <exception cref="InvalidOperationException">The node stops or is too busy; the message says which.</exception>
    public async Task<string> JudgeAsync(OrderKind kind, CancellationToken cancellationToken)
    {
        var standing = await orders.LookAsync(cancellationToken);
        var held = await keys.ReadAsync(cancellationToken);
        var isForLostMajority = kind is OrderKind.AcceptLoss or OrderKind.Refound;
        // Without a majority a restarted member gets no keys, and who has none believes whoever refuses it: that must not bar the way out.
        if ((standing.Aside ?? (isForLostMajority ? null : held.Refused)) is { } why)
            throw Refusal(why);
        if (Exclusion.OfShutOut(held, node) is { } shutOut)
        {
            // An operator who has revoked every node has no other to undo it on.
            return kind == OrderKind.Approve
                ? "This node was shut out, so members accept no order from it: if any member is left, run the command there too."
                : throw Refusal($"{shutOut.What} {shutOut.Remedy}");
        }
        if (standing.Evicted is not null)
            return $"The flock does not have this order yet: it has evicted this node, and gets the order when this node rejoins. To apply it now, run the command on a member too.{Yields(kind)}";
        if (isForLostMajority || !standing.LacksMajority)
            return "";
        return "Only a part of the flock may have this order: this node sees no majority of the voters. If the other nodes are running, it does not apply to them until the network is repaired; "
            + $"run the command on one of them too.{Yields(kind)} See 'crux doctor'.";
    }

    private static string Yields(OrderKind kind) => kind is OrderKind.Rules or OrderKind.Operators
        ? $" If the {(kind == OrderKind.Rules ? "rules" : "operators")} are changed there while this node is cut off, that change wins and this one is lost."
        : "";

    private static RpcException Refusal(string why) => RpcFault.WrongPlace($"The order was refused because it would not reach the flock: run the command on a member. {why}");
}
