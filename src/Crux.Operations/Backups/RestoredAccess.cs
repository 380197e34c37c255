using Crux.Backups.Sites;
using Crux.Documents;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Operations.Manifests;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Operations.Backups;

/// <summary>Takes out of a backup of group info each permission that was withdrawn after it.</summary>
/// <param name="root">Signs the manifests that lose a permission.</param>
/// <param name="operators">Those of the flock after the restore.</param>
internal sealed class RestoredAccess(OperatorKey root, OperatorRoster operators)
{
    private const int MaxNamed = 20;

    /// <summary>Returns a sentence that names what the backup has lost; null if that is nothing.</summary>
    /// <param name="laterRevision">That of <paramref name="later"/>.</param>
    public string? Limit(Backup backup, IReadOnlyCollection<Item> later, long laterRevision)
    {
        // An earlier state, or that of a store which was created again, knows of no removal.
        if (laterRevision < backup.Revision)
            return null;

        var changed = RemovedAccess.Limit(backup, later);
        changed.AddRange(LimitManifests(backup, later));
        var more = changed.Count > MaxNamed ? $" and {changed.Count - MaxNamed} more" : "";
        return changed.Count == 0
            ? null
            : $"These were removed or changed after the backup, and stay so: {string.Join(", ", changed.Take(MaxNamed))}{more}.";
    }

    private static IEnumerable<(Item Item, Manifest Manifest)> ManifestsIn(IEnumerable<Item> items)
    {
        foreach (var item in items.Where(item => item.Key.StartsWith(ManifestKeys.Current, StringComparison.Ordinal)))
        {
            if (Manifest.TryRead(item.Value.Memory, out var manifest))
                yield return (item, manifest);
        }
    }

    private List<string> LimitManifests(Backup backup, IEnumerable<Item> later)
    {
        var newer = ManifestsIn(later).ToDictionary(it => it.Item.Key, it => it.Manifest);
        var book = HordeBook.Of(
            backup
                .Items.Where(item => item.Key.StartsWith(RemovedAccess.HordePrefix, StringComparison.Ordinal))
                .Select(item => new HordeEntry
                {
                    Key = item.Key,
                    Value = item.Value,
                    Revision = item.Revision,
                })
        );
        var hordes = new HordeAuthority(book, backup.FlockId, RoleOf);
        List<string> changed = [];
        foreach (var (item, manifest) in ManifestsIn(backup.Items).Where(it => newer.ContainsKey(it.Item.Key)))
        {
            var body = manifest.CopyBody();
            body.LimitAllowedNodes(newer[item.Key].AllowedNodes);
            body.SetAllowedServices(body.AllowedServices.Intersect(newer[item.Key].AllowedServices));
            if (body.Equals(manifest.CopyBody()))
                continue;

            // A manifest without a valid signature permits nothing, and must not get the root key's.
            var roles = hordes.RolesIn(HordeNames.HordeOf(manifest.App), HordeRights.Deploy);
            if (manifest.FindProblem(item.Key[ManifestKeys.Current.Length..], backup.FlockId, roles) is not null)
                continue;

            item.Value = ByteString.CopyFrom(Manifest.Sign(root.Signer, backup.FlockId, body).Raw.Span);
            changed.Add($"who may read the secrets of {manifest.App}");
        }
        return changed;
    }

    private OperatorRole RoleOf(Id128 key) =>
        key == OperatorRoster.KeyOf(root.PublicKey)
            ? OperatorRole.Root
            : operators.Find(key)?.Role ?? OperatorRole.None;
}
