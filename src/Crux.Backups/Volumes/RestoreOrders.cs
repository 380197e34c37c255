using Crux.Backups.Repository;
using Crux.Node.Systems;
using Crux.Picket;

namespace Crux.Backups.Volumes;

/// <summary>Reads the signed order for a restore. Like <c>crux volume rm</c>, a restore needs an operator's key.</summary>
internal static class RestoreOrders
{
    /// <summary>It does not check the signature. Null if it is malformed.</summary>
    public static RestoreOrder? Read(ReadOnlyMemory<byte> document) =>
        SignedDocument.TryRead(document, out var signed)
        && Messages.TryParse(RestoreOrder.Parser, signed.Body) is { NodeId.Length: NodeId.SizeBytes } order
        && IsOwner(order.Owner) && IsOwner(order.Subject)
            ? order
            : null;

    /// <summary>Returns the order, and the name of its signer.</summary>
    public static async Task<(RestoreOrder Order, string Signer)> CheckAsync(
        NodeContext node, ReadOnlyMemory<byte> document, CancellationToken cancellationToken)
    {
        if (Read(document) is not { } order || !SignedDocument.TryRead(document, out var signed))
            throw new BackupException("The order for the restore is malformed. Compare 'crux --version' with 'fulcrum --version'.");
        foreach (var name in new[] { order.Owner, order.Subject })
        {
            var roles = await node.Operators.RolesAboutAsync(name, cancellationToken);
            if (signed.FindProblem(BackupKeys.RestoreKind, node.Facts.FlockId, roles) is { } problem)
                throw new BackupException($"The restore is refused: {problem}.");
        }
        return (order, node.Operators.NameOf(signed.Signer));
    }

    public static Snapshot Find(SnapshotList inventory, RestoreOrder order) =>
        inventory.Complete.LastOrDefault(it => it.Id == order.Snapshot && it.Subject == order.Subject)
        ?? throw new BackupException($"The repository has no such snapshot of {order.Subject}. See 'crux volume snapshots'.");

    private static bool IsOwner(string text) => VolumeId.TryParse($"{text}.any", out _);
}
