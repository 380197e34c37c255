namespace Crux.Pastiche.Holders;

/// <summary>Combines the leader's listing with inventories that nodes gave directly. A node's own answer overrides the leader's.</summary>
internal static class ListingMerge
{
    public static FileListing Of(FileListing fromLeader, IReadOnlyDictionary<NodeId, Inventory> inventories)
    {
        var direct = new HolderTable();
        foreach (var (node, inventory) in inventories)
            direct.Set(node, direct, inventory);
        var answered = inventories.Keys.Select(node => node.ToString()).ToHashSet(StringComparer.Ordinal);
        var listing = direct.List([], _ => true);
        var files = listing.Files.ToDictionary(file => file.Checksum, StringComparer.Ordinal);
        foreach (var known in fromLeader.Files)
        {
            if (!files.TryGetValue(known.Checksum, out var file))
                files[known.Checksum] = file = new FileLocation
                {
                    Checksum = known.Checksum,
                    SizeBytes = known.SizeBytes,
                };
            file.Holders.Add(known.Holders.Where(holder => !answered.Contains(holder.NodeId)));
            if (known.MoreHolders > 0 || known.Holders.Any(holder => !answered.Contains(holder.NodeId)))
                file.Marks |= known.Marks;
            // Where the leader only counted some holders, those that answered may be among them.
            if (known.MoreHolders > 0)
                file.MoreHolders = Math.Max(0, known.Holders.Count + known.MoreHolders - file.Holders.Count);
        }
        return new FileListing
        {
            Files =
            {
                files
                    .Values.Where(file => file.Holders.Count > 0)
                    .OrderBy(file => file.Checksum, StringComparer.Ordinal)
                    .Take(PasticheLimits.MaxListedFiles),
            },
            Offering = { fromLeader.Offering.UnionBy(listing.Offering, holder => holder.NodeId) },
            Truncated = fromLeader.Truncated || listing.Truncated || files.Count > PasticheLimits.MaxListedFiles,
        };
    }
}
