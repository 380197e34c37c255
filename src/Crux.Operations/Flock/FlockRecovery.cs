using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Recovers a flock from the permanent loss of members or voters.</summary>
public static class FlockRecovery
{
    public static async Task<Outcome<AcceptedLoss>> AcceptLossAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken));
        var lost = reply.Members.Where(member => member.Unreachable).ToList();
        var count = lost.Count + reply.UnnamedUnreachable;
        if (count == 0)
            throw new Failure(
                ExitCode.No,
                "No member is unreachable, so there is no loss to accept. See 'crux members'."
            );
        // The witness goes first; where they are too many to name, or some have no name here, all are meant.
        List<NodeId> named = [IdOf(reply.Members.Single(member => member.Self))];
        if (count < OrderNodes.MaxNodes && count == lost.Count)
            named.AddRange(lost.Select(IdOf));
        var order = await OperatorOrders.GiveAsync(
            node,
            session.KeyPath,
            OrderKind.AcceptLoss,
            OrderNodes.Write(named),
            cancellationToken
        );
        var answer = new OrderJson("accept-loss", order.Sequence, [.. lost.Select(member => Words.Hex(member.NodeId))]);
        return new AcceptedLoss(answer, count);
    }

    public static async Task<Outcome<RefoundJson>> RefoundAsync(
        Session session,
        bool isMeant,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var plan = await node.Operator.PlanRefoundingAsync(new PlanRefoundingRequest(), node.Within(cancellationToken));
        if (RefoundTerms.TryRead(plan.Payload.Span) is not { } terms)
            throw new Failure(
                ExitCode.Refused,
                "The node's plan can't be read: its version differs from crux's. Compare 'crux --version' with 'fulcrum --version'."
            );
        var members = (
            await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken))
        ).Members.ToDictionary(member => NodeId.Read(member.NodeId.Span), member => member.Name);
        if (isMeant)
            await OperatorOrders.GiveAsync(
                node,
                session.KeyPath,
                OrderKind.Refound,
                plan.Payload.Memory,
                cancellationToken
            );
        var answer = new RefoundJson(
            isMeant,
            terms.Lineage.ToString(),
            terms.FirstTerm,
            [
                .. plan.Former.Select(voter => new FormerVoterJson(
                    voter.Name,
                    Words.Hex(voter.NodeId),
                    voter.Address,
                    voter.Presence.ToString().ToLowerInvariant()
                )),
            ],
            [.. terms.VoterIds.Select(id => members.GetValueOrDefault(id, id.ToString()))]
        );

        if (isMeant)
            return answer;
        session.Warn(
            "Nothing was done. If the voters are only partitioned or powered off, restore them instead: they could elect a second leader until the partition heals. If they are permanently lost, run it again with --yes."
        );
        return new(answer, ExitCode.No);
    }

    private static NodeId IdOf(MemberInfo member) => NodeId.Read(member.NodeId.Span);
}
