using Crux.Machines.Flock.Authority;
using Crux.Protos;
using Grpc.Core;

namespace Crux.Operations.Flock;

/// <summary>Shows and rotates the keys that a flock makes for itself.</summary>
public static class FlockKeys
{
    public static async Task<Outcome<GetKeysReply>> GetAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));

        if (keys.Refused.Length > 0)
            session.Warn(keys.Refused);
        return keys;
    }

    public static async Task<Outcome<GetKeysReply>> RotateAsync(
        Session session,
        string[] excluded,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var keyPath = session.KeyPath;
        var ids = await NodeNames.FindAsync(node, excluded, cancellationToken);
        var before = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        // An order takes the place of the one before: of two members that are stuck, each would be waited for again in turn.
        if (
            ids.Count > 0
            && before.Excluded.Select(id => NodeId.Read(id.Span)).Except(ids).ToList() is { Count: > 0 } earlier
        )
        {
            session.Warn(
                $"Still excluded by an earlier order: {string.Join(", ", earlier.Select(id => id.Brief))}. The command without --exclude waits for all."
            );
            ids = [.. ids, .. earlier];
        }
        // A generation that is on its way answers the order, however old it is: who stole a member's keys in the meantime has it too.
        var tooOld =
            before.Next > 0
                ? $"Generation {before.Next} was made before this order. For newer keys, give the command again."
                : null;
        if (tooOld is not null)
            session.Report(
                $"Generation {before.Next} is already being distributed. Keep this command running: it orders newer keys once that generation is in use."
            );
        var keys = await OrderAndFollowAsync(session, node, keyPath, ids, before.Generation, tooOld, cancellationToken);
        if (tooOld is not null && keys.Generation == before.Next)
            keys = await OrderAndFollowAsync(session, node, keyPath, ids, before.Next, null, cancellationToken);

        if (tooOld is not null && keys.Next == before.Next)
            session.Warn(tooOld);
        return new(keys, Rotation.Tell(session, keys, keys.Generation > Math.Max(before.Generation, before.Next)));
    }

    private static async Task<GetKeysReply> OrderAndFollowAsync(
        Session session,
        NodeConnection node,
        string keyPath,
        IReadOnlyList<NodeId> excluded,
        uint inUse,
        string? tooOld,
        CancellationToken cancellationToken
    )
    {
        var order = await OperatorOrders.GiveAsync(
            node,
            keyPath,
            OrderKind.RotateKeys,
            OrderNodes.Write([.. excluded.Take(OrderNodes.MaxNodes)]),
            cancellationToken
        );
        foreach (var more in excluded.Chunk(OrderNodes.MaxNodes).Skip(1))
            await OperatorOrders.GiveAsync(node, keyPath, OrderKind.Exclude, OrderNodes.Write(more), cancellationToken);
        try
        {
            return await Rotation.FollowAsync(session, node, now => now.Generation > inUse, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(
                ExitCode.Interrupted,
                $"Order {order.Sequence} was accepted. {tooOld ?? "The rotation continues: follow it with 'crux key show'."}"
            );
        }
        catch (RpcException) when (tooOld is not null)
        {
            throw new Failure(
                ExitCode.Timeout,
                $"Order {order.Sequence} was accepted, but the node then stopped answering. {tooOld}"
            );
        }
    }
}
