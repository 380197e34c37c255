using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Sets whether the flock file suffices to join, and names the members where it does not.</summary>
public static class Admission
{
    /// <summary>Until every member has heard that nodes are approved, and whom one had let in before is in view here too.</summary>
    private static readonly TimeSpan TimeToSpread = TimeSpan.FromSeconds(1);

    public static async Task<Outcome<OrderJson>> SetAsync(
        Session session,
        AdmissionRequest request,
        CancellationToken cancellationToken
    )
    {
        var (node, keyPath) = (session.Node, session.KeyPath);
        var (mode, expected) = request;

        // Asked before: once the order is given, no question that fails may make a failure of it.
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        if (expected is not null)
            await FindMembersAsync(node, expected.Value, cancellationToken);
        var approves = mode == "approve";
        var order = await OperatorOrders.GiveAsync(
            node,
            keyPath,
            OrderKind.Admission,
            new[] { approves ? (byte)1 : (byte)0 },
            cancellationToken
        );
        session.Report($"Admission is '{mode}' from now on, as soon as each member has heard of it.");
        if (approves && keys.Generation == 0)
            session.Warn(
                "This flock has no keys of its own yet, so a pending node with the flock file can read its traffic. The first elected leader creates the keys; see 'crux key show'."
            );
        if (expected is not null)
            await NameAsync(node, keyPath, order.Sequence, expected.Value, cancellationToken);
        else if (approves)
            session.Warn(
                "The members are not named: a member's stolen keys could be used to add another node. Once all are in view, name them with 'crux node admission approve --expect N'."
            );
        return new OrderJson("admission", order.Sequence, []);
    }

    private static async Task NameAsync(
        NodeConnection node,
        string keyPath,
        ulong admission,
        int expected,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await Task.Delay(TimeToSpread, cancellationToken);
            foreach (var part in MemberRoll.Write(admission, await FindMembersAsync(node, expected, cancellationToken)))
                await OperatorOrders.GiveAsync(node, keyPath, OrderKind.Members, part, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(
                ExitCode.Interrupted,
                $"Order {admission} was accepted, but the members may no longer be named: run the command again."
            );
        }
    }

    // Who is forgotten loses the flock's keys when they are next replaced, and who is one too many keeps them.
    private static async Task<IReadOnlyCollection<NodeId>> FindMembersAsync(
        NodeConnection node,
        int expected,
        CancellationToken cancellationToken
    )
    {
        var reply = await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken));
        var seen = reply.Members.Count + (int)reply.Unnamed;
        if (seen != expected)
            throw new Failure(
                ExitCode.Refused,
                $"{seen} members are in view, not {expected}, so none is named. Check 'crux members' for missing or unknown nodes, and run the command again."
            );
        if (reply.Unnamed > 0)
            throw new Failure(
                ExitCode.Refused,
                $"This node is still fetching the names of {reply.Unnamed} members, so none is named. Run the command again in a minute."
            );
        return [.. reply.Members.Select(member => NodeId.Read(member.NodeId.Span))];
    }
}
