using Crux.Backups.Repository;
using Crux.Contracts.Instances;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Placement;
using Crux.Placement.Commands;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Backups.Volumes;

/// <summary>Reads the signed order for a restore. Like <c>crux volume rm</c>, a restore needs an operator's key.</summary>
public static class RestoreOrders
{
    /// <summary>It does not check the signature. Null if it is malformed.</summary>
    public static RestoreOrder? Read(ReadOnlyMemory<byte> document) =>
        SignedDocument.TryRead(document, out var signed)
        && Messages.TryParse(RestoreOrder.Parser, signed.Body) is { NodeId.Length: NodeId.SizeBytes } order
        && IsOwner(order.Owner)
        && IsOwner(order.Subject)
            ? order
            : null;

    /// <summary>Returns the order, and the name of its signer.</summary>
    internal static async Task<(RestoreOrder Order, string Signer)> CheckAsync(
        NodeContext node,
        ReadOnlyMemory<byte> document,
        CancellationToken cancellationToken
    )
    {
        if (Read(document) is not { } order || !SignedDocument.TryRead(document, out var signed))
            throw new BackupException(
                "The order for the restore is malformed. Compare 'crux --version' with 'fulcrum --version'."
            );
        foreach (var name in new[] { order.Owner, order.Subject })
        {
            var roles = await node.Operators.RolesAboutAsync(name, cancellationToken);
            if (signed.FindProblem(BackupKeys.RestoreKind, node.Facts.FlockId, roles) is { } problem)
                throw new BackupException($"The restore is refused: {problem}.");
        }
        return (order, node.Operators.NameOf(signed.Signer));
    }

    /// <summary>Records a checked order for <c>crux audit</c>. What a horde's operators do is in that horde's trail.</summary>
    internal static async Task AuditAsync(
        NodeContext node,
        IGroupInfo info,
        ReadOnlyMemory<byte> document,
        string signer,
        CancellationToken cancellationToken
    )
    {
        if (
            !SignedDocument.TryRead(document, out var signed)
            || node.Operators.RoleOf(signed.Signer) == OperatorRole.None
        )
            return;
        var entry = new AuditedCommand
        {
            UnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Node = node.Facts.Name,
            Operator = signer,
            Document = ByteString.CopyFrom(document.Span),
            IsRestore = true,
        };
        await new CommandAuditStore(info).AddAsync(entry, cancellationToken);
    }

    /// <summary>The command that gives an order.</summary>
    public static string Describe(RestoreOrder order) =>
        $"volume restore {order.Subject} --snapshot {SnapshotList.ShortId(new() { Id = order.Snapshot })} --as {order.Owner}"
        + (order.Overwrites ? " --overwrite" : "")
        + (order.IsLost ? " --lost" : "");

    internal static Snapshot Find(SnapshotList inventory, RestoreOrder order) =>
        inventory.Complete.LastOrDefault(it => it.Id == order.Snapshot && it.Subject == order.Subject)
        ?? throw new BackupException(
            $"The repository has no such snapshot of {order.Subject}. See 'crux volume snapshots'."
        );

    private static bool IsOwner(string text) => VolumeId.TryParse($"{text}.any", out _);
}
