using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Who leads a flock, and the state of its steward.</summary>
public static class FlockLeader
{
    public static async Task<Outcome<FoundLeader>> FindAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var status = await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken));
        var members = await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken));
        var leads = !status.LeaderId.IsEmpty;
        var self = leads && status.LeaderId == status.Node.NodeId;
        var address = leads
            ? members.Members.FirstOrDefault(member => member.NodeId == status.LeaderId)?.Address ?? ""
            : "";

        var answer = new FoundLeader(status, address, self);
        if (status.Outside)
            session.Warn("Ask a member, or see 'crux status' for what keeps this node out.");
        else if (status.Unelected.Length > 0)
            session.Warn(status.Unelected);
        else if (!leads)
            session.Warn(
                status.Settled
                    ? "Nodes agree on a leader by themselves; see 'crux watch' until one is there."
                    : "The view has not settled yet. See 'crux members'."
            );
        else if (status.Steward == StewardState.Absent)
            session.Warn(
                "This node has no connection to the leader's registry, so look-ups come from its cache. See 'crux doctor' if that lasts."
            );
        else if (status.Steward == StewardState.Rebuilding)
            session.Warn("A new leader is rebuilding the registry, which takes seconds. See 'crux watch'.");
        return new(answer, leads ? ExitCode.Ok : ExitCode.No);
    }
}
