using Crux.Contracts.Info;

namespace Crux.Pastiche.S3.Storage;

/// <summary>All objects at one revision of group info, sorted for listings.</summary>
/// <remarks>No IO. Not thread-safe.</remarks>
internal sealed class SortedIndex
{
    private readonly Dictionary<string, ListedObject[]> _byStoredKey = [];
    private readonly Dictionary<string, string> _bucketNames = [];
    private readonly SortedSet<ListedObject> _sorted = new(ListedObject.Order);

    /// <param name="listing">Of <see cref="IndexLayout.Root"/>.</param>
    public SortedIndex(InfoListing listing)
    {
        Revision = listing.Revision;
        foreach (var entry in listing.Entries)
            Set(entry.Key, entry.Value, entry.Revision);
    }

    public long Revision { get; private set; }

    /// <summary>The revision of the last change to any object.</summary>
    public long CatalogRevision { get; private set; }

    public void Apply(InfoBatch batch)
    {
        foreach (var write in batch.Writes)
            Set(write.Key, IndexChange.ValueOf(write.Value), batch.Revision);
        Revision = batch.Revision;
    }

    public ListingPage List(string bucket, string prefix, string delimiter, string after, int maxEntries)
    {
        var first = new ListedObject(bucket, KeyOrder.Instance.Compare(prefix, after) > 0 ? prefix : after);
        var found = _sorted
            .GetViewBetween(first, new(bucket + '\0', ""))
            .TakeWhile(it => it.Key.StartsWith(prefix, StringComparison.Ordinal));
        return ListingPage.Of(found, prefix, delimiter, after, maxEntries);
    }

    private void Set(string key, ReadOnlyMemory<byte>? value, long revision)
    {
        if (key == CatalogWriter.Key)
            CatalogRevision = revision;
        ListedObject[] objects =
        [
            .. IndexLayout.ObjectsOf(key, value).Select(it => Describe(it, IndexLayout.IsPage(key))),
        ];
        if (_byStoredKey.Remove(key, out var before))
            Array.ForEach(before, it => _sorted.Remove(it));
        Array.ForEach(objects, it => _sorted.Add(it));
        if (objects.Length > 0)
            _byStoredKey[key] = objects;
    }

    private ListedObject Describe(BucketObject stored, bool isPaged)
    {
        // All objects of a bucket share one string.
        _bucketNames.TryAdd(stored.Bucket, stored.Bucket);
        var record = stored.Record;
        return new(
            _bucketNames[stored.Bucket],
            record.Key,
            record.Etag,
            record.SizeBytes,
            record.ModifiedUnixSeconds,
            isPaged
        );
    }
}
