using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;

namespace Crux.Cli;

/// <summary>Finds the role of a document's signer without trusting the node that is asked.</summary>
internal static class SignerRoles
{
    /// <param name="action">What the signer did, for a message: "published this program".</param>
    public static OperatorRole Prove(OrderScrutiny scrutiny, string keyPath, IReadOnlyList<string> believed, Id128 signer, string action)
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
            new Doubt($"another operator {action}, and only this node says that the flock's root key is {claimed.Root}. "
                + "Compare that with 'crux operator list' on a node that you trust.", claimed.Root).Raise(believed);
        }
        var (shown, seen) = (claimed.RosterOrder?.Sequence ?? 0, known.Find(claimed.Flock, claimed.Root.ToString()));
        if (signer != claimed.Root && shown < seen.RosterSequence)
            throw new Failure(ExitCode.Refused, "The node shows an older list of operators than this key has seen. Try again in a moment, or ask another node.");
        Remember(known, claimed.Flock, seen with { RosterSequence = shown });
        return signer == claimed.Root ? OperatorRole.Root : claimed.ProveRoster().Find(signer)?.Role ?? OperatorRole.None;
    }

    /// <summary>Judges the records of hordes by proved roles.</summary>
    public static HordeAuthority Judge(HordeBook book, OrderScrutiny scrutiny, string keyPath, IReadOnlyList<string> believed, string action) =>
        new(book, $"{scrutiny.Claimed.Reply.Bloc}/{scrutiny.Claimed.Reply.Flock}", signer => Prove(scrutiny, keyPath, believed, signer, action));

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
