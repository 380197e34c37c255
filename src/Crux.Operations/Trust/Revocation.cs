using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Crux.Operations.Flock;
using Crux.Protos;
using Google.Protobuf;
using KeyBan = Crux.Machines.Trust.KeyBan;

namespace Crux.Operations.Trust;

/// <summary>Revokes nodes, or the keys of one service on them.</summary>
public static class Revocation
{
    /// <summary>Gives the order, and says what else is needed.</summary>
    public static async Task<Outcome<NodeOrderGiven>> RevokeNodesAsync(
        Session session,
        string[] nodes,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var keyPath = session.KeyPath;
        var ids = await NodeNames.FindAsync(node, nodes, cancellationToken);
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        var order = await OperatorOrders.GiveAsync(
            node,
            keyPath,
            OrderKind.Revoke,
            OrderNodes.Write(ids),
            cancellationToken
        );
        var answer = new NodeOrderGiven(
            new OrderJson("revoke", order.Sequence, [.. ids.Select(id => id.ToString())]),
            NodeNames.WithIds(nodes, ids),
            node.Spread
        );
        session.Warn(KnownNodes.Forget(keyPath, ids));
        session.Warn(
            keys.Generation == 0
                ? "This flock has no keys of its own yet, so anyone with the flock file can read and send its traffic. The first elected leader creates the keys; see 'crux key show', and disconnect the machine until then."
                : "They can read the flock's traffic until the key rotation finishes, in a moment: see 'crux key show'."
        );
        if (!keys.NeedsApproval)
            session.Warn(
                "Admission is open: anyone with that machine's flock file can rejoin under a new identity. Close that with 'crux node admission approve --expect N', then replace the file with 'crux secret replace --out NEW.flock'."
            );
        else if (keys.MembersNamed)
            session.Warn(
                "Each member needs approval, so the machine cannot have added other identities. Invalidate its flock file with 'crux secret replace --out NEW.flock'."
            );
        else
            session.Warn(
                "Admission is by approval. The machine may have added other identities while it had the keys: look in 'crux members' for nodes that you don't know, and revoke them too; 'crux node admission approve --expect N' prevents that in future. Then invalidate its flock file with 'crux secret replace --out NEW.flock'."
            );
        return answer;
    }

    public static async Task<Outcome<ChangedRules>> RevokeKeysAsync(
        Session session,
        RevokedService keys,
        CancellationToken cancellationToken
    )
    {
        var changed = await ChangeAsync(session, keys, RuleChange.BanKeys, cancellationToken);
        var (node, changes) = (session.Node, changed.Changes);
        var isUnknown = await KeyNameDoubt.WarnAsync(
            session,
            node,
            keys.Service,
            [.. changes.Select(change => ByteString.CopyFrom(change.Ban!.Node.ToArray()))],
            cancellationToken
        );
        return new(
            changed,
            await IsToNobodyAsync(session, node, changes[0].Ban!.To, cancellationToken) || isUnknown
                ? ExitCode.No
                : ExitCode.Ok
        );
    }

    public static async Task<Outcome<ChangedRules>> RestoreKeysAsync(
        Session session,
        RevokedService keys,
        CancellationToken cancellationToken
    ) => await ChangeAsync(session, keys, RuleChange.LiftBan, cancellationToken);

    private static async Task<ChangedRules> ChangeAsync(
        Session session,
        RevokedService keys,
        Func<KeyBan, RuleChange> change,
        CancellationToken cancellationToken
    )
    {
        var to = new TrustParty(TrustParty.Any, keys.To).AsService().Name;
        var sheet = await RuleSheet.ReadAsync(session.Node, cancellationToken);
        var ids = await NodeNames.FindAsync(session.Node, keys.Nodes, cancellationToken);
        return await AccessRules.GiveAsync(
            session,
            sheet,
            [
                .. ids.Select(id =>
                    change(NoMilder(new KeyBan(id, keys.Service, to, Since: 0, keys.ForGood), sheet.Set))
                ),
            ],
            cancellationToken
        );
    }

    // A ban takes the place of the one before, and only 'restore' is to end one that is for good.
    private static KeyBan NoMilder(KeyBan ban, RuleSet rules) =>
        ban with
        {
            IsForGood = ban.IsForGood || rules.Bans.Any(held => held.IsForGood && held.IsSamePlace(ban)),
        };

    // One letter wrong voids no key, and looks like success.
    private static async Task<bool> IsToNobodyAsync(
        Session session,
        NodeConnection node,
        string to,
        CancellationToken cancellationToken
    )
    {
        if (
            to.Length == 0
            || !(
                await TrustTargets.UnknownAsync(node, TrustParty.Any, [new(TrustParty.Any, to)], cancellationToken)
            ).Any()
        )
            return false;
        session.Warn(
            $"Nothing called '{to}' is registered now. If the name is wrong, the keys that you meant are still valid. See 'crux services' for what there is."
        );
        return true;
    }
}
