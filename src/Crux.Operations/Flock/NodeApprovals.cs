using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Admits or rejects the nodes that ask to join.</summary>
public static class NodeApprovals
{
    public static async Task<Outcome<AdmissionJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        var answer = new AdmissionJson(
            keys.NeedsApproval ? "approve" : "open",
            keys.MembersNamed,
            [
                .. keys.Pending.Select(it => new PendingJson(
                    Words.Hex(it.NodeId),
                    it.Name,
                    it.Address,
                    it.WaitsFor.ToTimeSpan().TotalSeconds
                )),
            ],
            [
                .. keys.ShutOut.Select(it => new ShutOutJson(
                    Words.Hex(it.NodeId),
                    it.Name,
                    it.Address,
                    it.Order,
                    it.Revoked
                )),
            ]
        );
        if (keys.NeedsApproval && !keys.MembersNamed)
            session.Warn(
                "The members are not named, or the list is out of date: stolen flock keys could be used to add a node. 'crux node admission approve --expect N' names them."
            );
        return answer;
    }

    public static Task<Outcome<NodeOrderGiven>> ApproveAsync(
        Session session,
        string[] nodes,
        CancellationToken cancellationToken
    ) => GiveAsync(session, "approve", OrderKind.Approve, nodes, cancellationToken);

    public static Task<Outcome<NodeOrderGiven>> DenyAsync(
        Session session,
        string[] nodes,
        CancellationToken cancellationToken
    ) => GiveAsync(session, "deny", OrderKind.Deny, nodes, cancellationToken);

    private static async Task<Outcome<NodeOrderGiven>> GiveAsync(
        Session session,
        string name,
        OrderKind kind,
        string[] nodes,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var keyPath = session.KeyPath;
        var ids = await (
            kind == OrderKind.Approve
                ? NodeNames.FindLiveAsync(node, nodes, cancellationToken)
                : NodeNames.FindAsync(node, nodes, cancellationToken)
        );
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        if (kind == OrderKind.Approve)
            RefuseRevokedNames(nodes.Zip(ids), keys);
        var order = await OperatorOrders.GiveAsync(node, keyPath, kind, OrderNodes.Write(ids), cancellationToken);
        var answer = new NodeOrderGiven(
            new OrderJson(name, order.Sequence, [.. ids.Select(id => id.ToString())]),
            NodeNames.WithIds(nodes, ids),
            node.Spread
        );
        if (
            kind == OrderKind.Approve
            && keys.ShutOut.Any(it => it.Revoked && ids.Contains(NodeId.Read(it.NodeId.Span)))
        )
            session.Warn(
                "If the secret was replaced since a node was revoked, it comes back only with the new flock file, and a restart."
            );
        if (kind == OrderKind.Deny)
            session.Warn(KnownNodes.Forget(keyPath, ids));
        if (kind == OrderKind.Deny && keys.Generation == 0)
            session.Warn(
                "This flock has no keys of its own yet, so anyone with the flock file can read and send its traffic. The first elected leader creates the keys; see 'crux key show', and disconnect the machine until then."
            );
        else if (
            kind == OrderKind.Deny
            && ids.Except(keys.Pending.Select(it => NodeId.Read(it.NodeId.Span))).ToList() is { Count: > 0 } others
        )
            session.Warn(
                $"A denied member keeps the current keys and can still read the flock's traffic. To rotate them: 'crux node revoke {string.Join(' ', others)}'."
            );
        return answer;
    }

    // A machine that was set up anew has the name and address of the stolen one, and until it has asked here they mean the stolen key.
    private static void RefuseRevokedNames(IEnumerable<(string Word, NodeId Id)> meant, GetKeysReply keys)
    {
        foreach (var (word, id) in meant.Where(it => !NodeId.TryParse(it.Word, out _)))
        {
            if (keys.ShutOut.FirstOrDefault(it => it.Revoked && NodeId.Read(it.NodeId.Span) == id) is { } revoked)
            {
                throw new Failure(
                    ExitCode.Refused,
                    $"Nothing was done: '{word}' is the key that order {revoked.Order} revoked. A reinstalled machine has a new key, "
                        + $"which 'crux status' shows there. To trust the revoked one again, give its id: {id}."
                );
            }
        }
    }
}
