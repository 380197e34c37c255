using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Dissolves a flock, and moves its nodes into another.</summary>
public static class FlockMerger
{
    public static async Task<Outcome<AbsorbJson>> AbsorbAsync(
        Session session,
        Absorption request,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (into, isMeant) = request;
        var sealing = await node.Operator.GetSealingAsync(new GetSealingRequest(), node.Within(cancellationToken));
        if (!sealing.AbsorbedInto.IsEmpty)
            throw new Failure(
                ExitCode.Refused,
                $"This flock is already waiting to be absorbed into {Words.Hex(sealing.AbsorbedInto)}. To cancel that or choose another flock, seal it again first: 'crux flock seal --expect N'."
            );
        if (sealing.Uuid.IsEmpty)
            throw new Failure(
                ExitCode.Refused,
                "This flock is not sealed: it joins any flock of the same bloc and name as soon as they meet, without an order. Check with 'crux doctor ADDRESS' that they reach each other."
            );
        var services = await node.Operator.ListServicesAsync(new ListServicesRequest(), node.Within(cancellationToken));
        var name = into.ToString();
        if (Words.Hex(sealing.Uuid) == name)
            throw new Failure(
                ExitCode.Refused,
                "A flock can't be absorbed into itself: run this on a node of the flock that you want to dissolve, and name the one that survives."
            );
        var isNear = await IsNearAsync(node, sealing, name, cancellationToken);
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        if (isMeant)
        {
            var payload = new byte[16];
            into.Write(payload);
            await OperatorOrders.GiveAsync(node, session.KeyPath, OrderKind.Absorb, payload, cancellationToken);
        }
        var answer = new AbsorbJson(
            isMeant,
            Words.Hex(sealing.Uuid),
            name,
            isNear,
            Rotation.Hex(keys.SecretTag),
            sealing.Members,
            (uint)services.Entries.Count,
            sealing.Orders,
            keys.NeedsApproval,
            [.. keys.ShutOut.Select(other => Words.Hex(other.NodeId))]
        );

        if (!isNear)
            session.Warn(
                "That flock has not been seen recently. Until it is, this flock admits no new node and cannot revoke one. See 'crux doctor ADDRESS' with one of its addresses; 'crux flock seal' cancels the order."
            );
        if (isMeant)
            return answer;
        session.Warn("Nothing was done. Run it again with --yes.");
        return new(answer, ExitCode.No);
    }

    // Bloc and name are part of the key that lets a node in: released for a flock of others, this one would stay unsealed.
    private static async Task<bool> IsNearAsync(
        NodeConnection node,
        GetSealingReply sealing,
        string uuid,
        CancellationToken cancellationToken
    )
    {
        var own = await node.Operator.GetAuthorityAsync(new GetAuthorityRequest(), node.Within(cancellationToken));
        var met = sealing
            .Foreigners.Where(foreigner => !foreigner.Uuid.IsEmpty && Words.Hex(foreigner.Uuid) == uuid)
            .ToList();
        if (
            met is [var other, ..]
            && !met.Exists(foreigner => (foreigner.Bloc, foreigner.Flock) == (own.Bloc, own.Flock))
        )
        {
            throw new Failure(
                ExitCode.Refused,
                $"That flock is {other.Bloc}/{other.Flock}, and this one {own.Bloc}/{own.Flock}: only a flock with the same bloc and name can absorb it. "
                    + $"To move a machine there, start its fulcrum with --bloc {other.Bloc} --flock {other.Flock}: it keeps nothing from this flock."
            );
        }
        return met.Count > 0;
    }
}
