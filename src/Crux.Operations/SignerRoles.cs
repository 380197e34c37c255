using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;

namespace Crux.Operations;

/// <summary>Finds the role of a document's signer without trusting the node that is asked.</summary>
public static class SignerRoles
{
    /// <param name="action">What the signer did, for a message: "published this program".</param>
    /// <param name="findRefusal">Given the command's own key, why <c>--believe</c> would not help it; null if it may.</param>
    public static OperatorRole Prove(
        OrderScrutiny scrutiny,
        string keyPath,
        IReadOnlyList<string> believed,
        Id128 signer,
        string action,
        Func<Id128, string?>? findRefusal = null
    )
    {
        using var key = OperatorOrders.Read(keyPath);
        var (claimed, ownKey) = (scrutiny.Claimed, OperatorRoster.KeyOf(key.PublicKey));
        // What this key signed needs no proof from the node.
        if (signer == ownKey)
            return OperatorRole.Trust;
        var known = new KnownFlocks(keyPath);
        // Every key that has met a flock disputes the empty root.
        var hasMetRoot = !scrutiny.IsRootDisputed && known.Disputes(claimed.Flock, root: "");
        if (!hasMetRoot && claimed.Root != ownKey)
        {
            var doubt = new Doubt(
                $"another operator {action}, and only this node says that the flock's root key is {claimed.Root}. "
                    + "Compare that with 'crux operator list' on a node that you trust.",
                claimed.Root
            );
            // The node's word only chooses between two refusals here. It never lets a command pass.
            if (!doubt.IsAmong(believed) && findRefusal?.Invoke(ownKey) is { } refusal)
                throw new Failure(ExitCode.Refused, refusal);
            doubt.Raise(believed);
        }
        var (shown, seen) = (claimed.RosterOrder?.Sequence ?? 0, known.Find(claimed.Flock, claimed.Root.ToString()));
        if (signer != claimed.Root && shown < seen.RosterSequence)
            throw new Failure(
                ExitCode.Refused,
                "The node shows an older list of operators than this key has seen. Try again in a moment, or ask another node."
            );
        Remember(known, claimed.Flock, seen with { RosterSequence = shown });
        return signer == claimed.Root
            ? OperatorRole.Root
            : claimed.ProveRoster().Find(signer)?.Role ?? OperatorRole.None;
    }

    /// <summary>Judges the records of hordes by proved roles, for a command that signs a change.</summary>
    public static HordeAuthority Judge(
        HordeBook book,
        OrderScrutiny scrutiny,
        string keyPath,
        NodeConnection node,
        string action
    )
    {
        return new(book, FlockIdOf(scrutiny.Claimed), signer =>
            Prove(scrutiny, keyPath, node.Believed, signer, action, FindRefusal)
        );

        string? FindRefusal(Id128 ownKey) =>
            node.IsDryRun ? null : RefuseViewer(book, scrutiny.Claimed, node.Horde, ownKey);
    }

    private static string FlockIdOf(ClaimedAuthority claimed) => $"{claimed.Reply.Bloc}/{claimed.Reply.Flock}";

    // Null unless the node says that the key may only view.
    private static string? RefuseViewer(HordeBook book, ClaimedAuthority claimed, string horde, Id128 ownKey)
    {
        var roster = OperatorOrders.RosterOf(claimed.Reply);
        var rights = new HordeAuthority(book, FlockIdOf(claimed), RoleOf).RightsOf(ownKey, horde);
        return (RoleOf(ownKey), rights) switch
        {
            (OperatorRole.View, HordeRights.None) =>
                "This key has the role view, and changes need at least the role operate. See 'crux operator list'.",
            (OperatorRole.None or OperatorRole.View, HordeRights.View) =>
                $"This key has the role view in the horde '{horde}', which allows no changes. See 'crux horde operator list'.",
            _ => null,
        };

        OperatorRole RoleOf(Id128 key) =>
            key == claimed.Root ? OperatorRole.Root : roster.Find(key)?.Role ?? OperatorRole.None;
    }

    private static void Remember(KnownFlocks known, string flock, KnownFlock seen)
    {
        try
        {
            known.Learn(flock, seen);
        }
        catch (Failure)
        {
            // The key is on a read-only medium, so the next command asks for --believe again.
        }
    }
}
