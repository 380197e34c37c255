using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Placement.Muster;
using Grpc.Core;

namespace Crux.Cli.Files;

/// <summary>Reads muster records from a node.</summary>
internal static class MusterLookup
{
    /// <summary>The least time for a call. Group info retries through an election before it says what is wrong.</summary>
    private static readonly TimeSpan ShortestLimit = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The record of exactly this instance, or else of the newest instance of this api; null if there is none.
    /// Its signature is checked here, so a node can't make the operator sign a checksum that no operator published.
    /// </summary>
    /// <exception cref="Failure">The record is not signed by a present operator.</exception>
    public static async Task<MusterRecord?> FindAsync(NodeConnection node, string keyPath, string apiOrInstance, CancellationToken cancellationToken)
    {
        var scrutiny = await node.GetScrutinyAsync(keyPath, cancellationToken);
        var found = InstanceName.TryParse(apiOrInstance, out var instance, out _)
            ? await ListAsync(node, new ListMusterRequest { Instance = instance.ToString() }, cancellationToken)
            : [];
        // An api may look like an instance: 'db_2' is also the api of 'db_2_1'.
        if (found.Count == 0 && NameRules.Holds(apiOrInstance))
            found = await ListAsync(node, new ListMusterRequest { Api = apiOrInstance }, cancellationToken);
        if (found.Count == 0)
            return null;
        var (record, document, _) = found.MaxBy(it => InstanceName.Parse(it.Record.Instance));
        var flock = scrutiny.Claimed.Reply;
        return document.FindProblem(MusterRules.Kind, $"{flock.Bloc}/{flock.Flock}", signer => ProveRole(scrutiny, keyPath, node.Believed, signer)) is { } problem
            ? throw new Failure(ExitCode.Refused, $"The muster record of {record.Instance} can't be used: {problem}. Publish the same files again to sign it yourself, or ask another node.")
            : record;
    }

    /// <summary>The well-formed records that match <paramref name="filter"/>. Their signatures are not checked.</summary>
    public static async Task<List<(MusterRecord Record, SignedDocument Document, MusterEntry Entry)>> ListAsync(
        NodeConnection node, ListMusterRequest filter, CancellationToken cancellationToken)
    {
        var reply = await new MusterDesk.MusterDeskClient(node.Invoker).ListAsync(filter, Within(node, cancellationToken));
        var found = new List<(MusterRecord, SignedDocument, MusterEntry)>();
        foreach (var entry in reply.Entries)
        {
            if (MusterRules.TryRead(entry.Document.Memory, out var document, out var record)
                && (filter.Api.Length == 0 || filter.Api == record.Api) && (filter.Instance.Length == 0 || filter.Instance == record.Instance))
                found.Add((record, document, entry));
        }
        return found;
    }

    /// <summary>The options for a call that reaches group info, possibly after a long upload.</summary>
    public static CallOptions Within(NodeConnection node, CancellationToken cancellationToken) =>
        new(deadline: new[] { node.Deadline, DateTime.UtcNow + ShortestLimit }.Max(), cancellationToken: cancellationToken);

    private static OperatorRole ProveRole(OrderScrutiny scrutiny, string keyPath, IReadOnlyList<string> believed, Id128 signer)
    {
        using var key = OperatorOrders.Read(keyPath);
        var (claimed, ownKey) = (scrutiny.Claimed, OperatorRoster.KeyOf(key.PublicKey));
        // What this key signed needs no proof from the node.
        if (signer == ownKey)
            return OperatorRole.Operate;
        var known = new KnownFlocks(keyPath);
        // Every key that has met a flock disputes the empty root.
        var hasMetRoot = !scrutiny.IsRootDisputed && known.Disputes(claimed.Flock, root: "");
        if (!hasMetRoot && claimed.Root != ownKey)
        {
            new Doubt($"another operator published this program, and only this node says that the flock's root key is {claimed.Root}. "
                + "Compare that with 'crux operator list' on a node that you trust.", claimed.Root).Raise(believed);
        }
        var (shown, seen) = (claimed.RosterOrder?.Sequence ?? 0, known.Find(claimed.Flock, claimed.Root.ToString()));
        if (signer != claimed.Root && shown < seen.RosterSequence)
            throw new Failure(ExitCode.Refused, "The node shows an older list of operators than this key has seen. Try again in a moment, or ask another node.");
        Remember(known, claimed.Flock, seen with { RosterSequence = shown });
        return signer == claimed.Root ? OperatorRole.Root : claimed.ProveRoster().Find(signer)?.Role ?? OperatorRole.None;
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
