using Crux.Documents;
using Crux.Intent.Hordes;
using Crux.Intent.Muster;
using Crux.Placement.Muster;

namespace Crux.Operations.Files;

/// <summary>Reads muster records from a node.</summary>
public static class MusterLookup
{
    /// <summary>
    /// The record of exactly this instance, or else of the newest instance of this api; null if there is none.
    /// Its signature is checked here, so a node can't make the operator sign a checksum that no operator published.
    /// </summary>
    /// <exception cref="Failure">The record is not signed by a present operator.</exception>
    public static async Task<MusterRecord?> FindAsync(
        NodeConnection node,
        string keyPath,
        string apiOrInstance,
        CancellationToken cancellationToken
    ) => (await FindEntryAsync(node, keyPath, apiOrInstance, cancellationToken)).Record;

    /// <summary>The same, with what the node says of the record.</summary>
    public static async Task<(MusterRecord? Record, MusterEntry? Entry)> FindEntryAsync(
        NodeConnection node,
        string keyPath,
        string apiOrInstance,
        CancellationToken cancellationToken
    )
    {
        await node.GetScrutinyAsync(keyPath, cancellationToken);
        var found = InstanceName.TryParse(apiOrInstance, out var instance, out _)
            ? await ListAsync(node, new ListMusterRequest { Instance = instance.ToString() }, cancellationToken)
            : [];
        // An api may look like an instance: 'db_2' is also the api of 'db_2_1'.
        if (found.Count == 0 && NameRules.Holds(apiOrInstance))
            found = await ListAsync(node, new ListMusterRequest { Api = apiOrInstance }, cancellationToken);
        if (found.Count == 0)
            return default;
        // An upload that waits for approval does not hide the versions before it.
        var (record, document, entry) = found.MaxBy(it =>
            (!MusterRules.NeedsApproval(it.Record), InstanceName.Parse(it.Record.Instance))
        );
        await DemandSignatureAsync(node, keyPath, document, record, cancellationToken);
        return MusterRules.NeedsApproval(record)
            ? throw new Failure(
                ExitCode.Refused,
                $"{record.Instance} was uploaded through S3 and is not approved. Run 'crux muster approve {record.Instance}'."
            )
            : (record, entry);
    }

    /// <exception cref="Failure">Neither a present operator nor an S3 key of one has signed the record.</exception>
    public static async Task DemandSignatureAsync(
        NodeConnection node,
        string keyPath,
        SignedDocument document,
        MusterRecord record,
        CancellationToken cancellationToken
    )
    {
        var scrutiny = await node.GetScrutinyAsync(keyPath, cancellationToken);
        var flockId = $"{scrutiny.Claimed.Reply.Bloc}/{scrutiny.Claimed.Reply.Flock}";
        var roles = SignerRoles
            .Judge(node.Hordes, scrutiny, keyPath, node, "published this program")
            .RolesIn(node.Horde, HordeRights.Publish);
        if (
            (
                MusterRules.FindSignatureProblem(document, record, flockId, roles)
                ?? (MusterRules.HordeOf(record, flockId) == node.Horde ? null : "it was published in another horde")
            ) is
            { } problem
        )
            throw new Failure(
                ExitCode.Refused,
                $"The published record of {record.Instance} can't be used: {problem}. Publish the same files again to sign it yourself, or ask another node."
            );
    }

    /// <summary>The well-formed records that match <paramref name="filter"/>. Their signatures are not checked.</summary>
    public static async Task<List<(MusterRecord Record, SignedDocument Document, MusterEntry Entry)>> ListAsync(
        NodeConnection node,
        ListMusterRequest filter,
        CancellationToken cancellationToken
    )
    {
        var reply = await new MusterDesk.MusterDeskClient(node.Invoker).ListAsync(
            filter,
            node.WithinElection(cancellationToken)
        );
        var found = new List<(MusterRecord, SignedDocument, MusterEntry)>();
        foreach (var entry in reply.Entries)
        {
            if (
                MusterRules.TryRead(entry.Document.Memory, out var document, out var record)
                && (filter.Api.Length == 0 || filter.Api == record.Api)
                && (filter.Instance.Length == 0 || filter.Instance == record.Instance)
            )
                found.Add((record, document, entry));
        }
        return found;
    }
}
