using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>The members of a flock, as one node sees them.</summary>
public static class FlockMembers
{
    public static async Task<Outcome<MembersJson>> ListAsync(
        Session session,
        bool withAttributes,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await node.Operator.ListMembersAsync(
            new ListMembersRequest { Attributes = withAttributes },
            node.Within(cancellationToken)
        );
        var members = reply.Members.OrderBy(member => member.Name, NaturalOrder.Instance).ToList();
        var answer = new MembersJson([.. members.Select(ToJson)], reply.Settled, reply.Revision, reply.Unnamed);
        // Whatever else is odd about the list follows from that.
        if (reply.Outside.Length > 0)
        {
            session.Warn(reply.Outside);
            return answer;
        }
        var unreachable = members.Count(member => member.Unreachable);
        if (unreachable > 0)
            session.Warn(
                $"{unreachable} of {members.Count} unreachable: kept in the view, not offered to clients. See 'crux watch' for their return."
            );
        if (reply.Unnamed > 0)
            session.Warn(
                $"{reply.Unnamed} more are in the view, and this node has not heard their names yet: it fetches them now, some 50 a second. Ask again, or ask on the leader."
            );
        if (reply.UnnamedUnreachable > 0)
            session.Warn($"{reply.UnnamedUnreachable} of them are unreachable.");
        if (!reply.Settled)
            session.Warn("The view has not settled yet: more nodes may appear. See 'crux watch'.");
        return answer;
    }

    private static MemberJson ToJson(MemberInfo member) =>
        new(
            Words.Hex(member.NodeId),
            member.Name,
            member.Address,
            member.Incarnation,
            member.Unreachable ? "unreachable" : "alive",
            member.Leader,
            member.Self,
            member.Rack,
            member.InViewFor.ToTimeSpan().TotalSeconds,
            new SortedDictionary<string, string>(member.Attributes, StringComparer.Ordinal),
            member.Version
        );
}
