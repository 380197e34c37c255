using System.Security.Cryptography;
using Crux.Contracts;
using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Node.Systems;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Recovery;

/// <summary>The root operator's order to replace the store. Every node checks it before it leaves the store that it has.</summary>
/// <remarks>
/// The lost store's last revision is unknown. So a generation is the time of the restore in seconds, and its revisions start at a million times that:
/// above all earlier ones, and still exact in JSON.
/// </remarks>
public static class RestoreOrders
{
    private const string Kind = "restore v1";
    private const long MaxGeneration = (1L << 53) / Generations.Revisions;

    /// <summary>Signs an order whose revisions lie above those of the backup and of the present store, even if the clock is behind.</summary>
    /// <param name="uuid">The flock's uuid.</param>
    public static ByteString Sign(
        OperatorKey root,
        ByteString uuid,
        Backup backup,
        StoreStatus present,
        DateTimeOffset now
    )
    {
        var passed = Math.Max(present.Generation, Math.Max(backup.Revision, present.Revision) / Generations.Revisions);
        var order = new RestoreOrder
        {
            Flock = uuid,
            Store = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(Id128.SizeBytes)),
            Generation = Math.Max(now.ToUnixTimeSeconds(), passed + 1),
        };
        return ByteString.CopyFrom(SignedDocument.Sign(root.Signer, Kind, backup.FlockId, order.ToByteArray()));
    }

    /// <summary>The order; null unless the root key signed it for this flock.</summary>
    internal static RestoreOrder? Verify(ByteString raw, NodeContext node, Id128 uuid) =>
        SignedDocument.TryRead(raw.Memory, out var document)
        && node.Operators.RoleOf(document.Signer) == OperatorRole.Root
        && document.FindProblem(Kind, node.Facts.FlockId, node.Operators.RoleOf) is null
        && RestoreOrder.Parser.TryParse(document.Body.Span)
            is {
                Flock.Length: Id128.SizeBytes,
                Store.Length: Id128.SizeBytes,
                Generation: > 0 and < MaxGeneration
            } order
        && Id128.Read(order.Flock.Span) == uuid
            ? order
            : null;
}
