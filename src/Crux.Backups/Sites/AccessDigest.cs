using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Pastiche.S3.Keys;
using Crux.Store;

namespace Crux.Backups.Sites;

/// <summary>A number that changes whenever a key, a node or a caller gets access, or loses it.</summary>
internal static class AccessDigest
{
    private static readonly string[] Prefixes =
    [
        HordeKeys.Prefix + "operators/",
        HordeKeys.Prefix + "peers/",
        KeyFormat.KeysPrefix,
    ];

    private static readonly OrderKind[] Kinds =
    [
        OrderKind.Operators,
        OrderKind.Rules,
        OrderKind.Admission,
        OrderKind.Revoke,
        OrderKind.Deny,
    ];

    /// <summary>Never 0.</summary>
    public static async Task<ulong> ReadAsync(NodeContext node, IGroupInfo info, CancellationToken cancellationToken)
    {
        var orders = (await node.Orders.GetAuthorityAsync(cancellationToken)).Orders;
        List<string> facts = [$"{orders.LastOrDefault(order => Kinds.Contains(order.Kind))?.Sequence}"];
        foreach (var prefix in Prefixes)
            facts.AddRange(
                (await info.ListAsync(prefix, cancellationToken)).Entries.Select(it => $"{it.Key} {it.Revision}")
            );
        var manifests = (await info.ListAsync(ManifestKeys.Current, cancellationToken)).Entries;
        facts.AddRange(manifests.SelectMany(PermissionsIn));
        return BinaryPrimitives.ReadUInt64LittleEndian(
                SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', facts)))
            ) | 1;
    }

    private static IEnumerable<string> PermissionsIn(InfoEntry entry) =>
        Manifest.TryRead(entry.Value, out var manifest)
            ? manifest.AllowedNodes.Concat(manifest.AllowedServices).Select(reader => $"{entry.Key} {reader}")
            : [];
}
