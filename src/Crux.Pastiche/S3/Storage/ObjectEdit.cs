using Crux.Contracts.Files;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Storage;

/// <summary>Decides what the puts and deletions of one request write, in the <see cref="IndexLayout"/>, and whether they are within the limits.</summary>
internal sealed class ObjectEdit(IndexChange change, string bucket, DateTimeOffset now)
{
    private readonly Catalog _catalog = change.Catalog;
    private readonly BucketRecord _usage = BucketOf(change.Catalog, bucket);

    public static BucketRecord BucketOf(Catalog catalog, string bucket) =>
        catalog.Buckets.TryGetValue(bucket, out var record)
            ? record
            : throw new S3Exception(
                404,
                "NoSuchBucket",
                "The bucket does not exist. This endpoint takes only path-style URLs."
            );

    /// <summary>The keys of group info that the edit of an object reads.</summary>
    public static string[] ReadsOf(Catalog catalog, string bucket, string key) =>
        catalog.PagedObjects > 0
            ? [IndexLayout.KeyOf(bucket, key), PageCodec.KeyOf(bucket, key)]
            : [IndexLayout.KeyOf(bucket, key)];

    /// <summary>Whether a record is within the limits, whatever it replaces. If not, only the edit itself can tell.</summary>
    public static bool HasRoom(Catalog catalog, ObjectRecord record) =>
        IsWithinLimits(catalog, moreObjects: 1, record.CalculateSize())
        && (catalog.PagedObjects > 0 || GetsOwnKey(catalog, record));

    /// <param name="replace">Gets what is there now, and returns what is to be there, or null. It throws to refuse.</param>
    public async Task ApplyAsync(IEnumerable<string> keys, Func<ObjectRecord?, ObjectRecord?> replace)
    {
        var bytesBefore = _usage.IndexBytes;
        foreach (var key in keys.DistinctBy(key => IndexLayout.KeyOf(bucket, key)))
            await ApplyAsync(key, replace);
        if (_usage.IndexBytes > bytesBefore && !IsWithinLimits(_catalog, moreObjects: 0, moreBytes: 0))
            throw Full();
    }

    private static S3Exception Full() =>
        new(
            403,
            "QuotaExceeded",
            $"A flock holds at most {S3Limits.MaxObjects:N0} objects, with {S3Limits.MaxIndexBytes >> 20} MiB of keys and metadata. Delete some."
        );

    private static bool IsWithinLimits(Catalog catalog, int moreObjects, int moreBytes) =>
        catalog.Buckets.Values.Sum(it => it.Objects) + moreObjects <= S3Limits.MaxObjects
        && catalog.Buckets.Values.Sum(it => it.IndexBytes) + moreBytes <= S3Limits.MaxIndexBytes;

    private static bool GetsOwnKey(Catalog catalog, ObjectRecord record) =>
        catalog.Buckets.Values.Sum(it => it.Objects) - catalog.PagedObjects < S3Limits.MaxUnpagedObjects
        && catalog.Buckets.Values.Sum(it => it.IndexBytes) - catalog.PagedBytes + record.CalculateSize()
            <= S3Limits.MaxUnpagedBytes;

    private async Task ApplyAsync(string key, Func<ObjectRecord?, ObjectRecord?> replace)
    {
        var (ownKey, pageKey) = (IndexLayout.KeyOf(bucket, key), PageCodec.KeyOf(bucket, key));
        var own = IndexLayout.Parse(await change.ReadAsync(ownKey));
        var page = _catalog.PagedObjects > 0 ? PageCodec.Read(pageKey, await change.ReadAsync(pageKey)) : new();
        var paged = IndexLayout.Find(page, bucket, key);
        var record = replace(own ?? paged?.Record);
        var isPaged = record is not null && own is null && (paged is not null || !GetsOwnKey(_catalog, record));

        Count(own, -1, isPaged: false);
        Count(paged?.Record, -1, isPaged: true);
        Count(record, 1, isPaged);
        if (!isPaged && (record is not null || paged is null || own is not null))
            change.Writes[ownKey] = record?.ToByteArray();
        if (paged is not null)
            page.Objects.Remove(paged);
        if (isPaged)
            page.Objects.Add(new BucketObject { Bucket = bucket, Record = record });
        if (isPaged || paged is not null)
            change.Writes[pageKey] = PageCodec.Write(page);
        foreach (
            var old in new[] { own, paged?.Record }.Where(old => old is not null && old.Checksum != record?.Checksum)
        )
            change.Add(ReleasedFiles.Release(Checksum.Parse(old!.Checksum), now));
    }

    private void Count(ObjectRecord? record, int sign, bool isPaged)
    {
        if (record is null)
            return;
        var bytes = sign * record.CalculateSize();
        _usage.Objects += sign;
        _usage.IndexBytes += bytes;
        _catalog.PagedObjects += isPaged ? sign : 0;
        _catalog.PagedBytes += isPaged ? bytes : 0;
    }
}
