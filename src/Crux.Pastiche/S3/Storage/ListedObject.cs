namespace Crux.Pastiche.S3.Storage;

/// <summary>What a listing says of an object.</summary>
internal sealed record ListedObject(
    string Bucket,
    string Key,
    string Etag = "",
    long SizeBytes = 0,
    long ModifiedUnixSeconds = 0,
    bool IsPaged = false
)
{
    /// <summary>By bucket, and then in <see cref="KeyOrder"/>. Of two records of one object, the one that counts comes first.</summary>
    public static Comparer<ListedObject> Order { get; } =
        Comparer<ListedObject>.Create(
            (x, y) =>
                string.CompareOrdinal(x.Bucket, y.Bucket) is not 0 and var byBucket ? byBucket
                : KeyOrder.Instance.Compare(x.Key, y.Key) is not 0 and var byKey ? byKey
                : x.IsPaged.CompareTo(y.IsPaged)
        );
}
