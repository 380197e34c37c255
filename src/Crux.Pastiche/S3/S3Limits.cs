namespace Crux.Pastiche.S3;

/// <summary>The limits of the S3 endpoint. A request beyond one is refused.</summary>
internal static class S3Limits
{
    /// <summary>In all buckets together. The index is in group info, which is small.</summary>
    public const int MaxObjects = 100_000;

    /// <summary>The keys and metadata of all objects, before compression.</summary>
    public const int MaxIndexBytes = 40 << 20;

    /// <summary>So many records have a key of their own. Further ones go into pages.</summary>
    public const int MaxUnpagedObjects = 10_000,
        MaxUnpagedBytes = 8 << 20;

    public const int MaxBuckets = 100,
        MaxAccessKeys = 100,
        MaxEndpoints = 16;
    public const int MaxKeyBytes = 1024,
        MaxMetadataBytes = 2048,
        MaxHeaderBytes = 8192;

    /// <summary>Entries in one page of a listing, and objects in one request to delete.</summary>
    public const int PageSize = 1000;

    /// <summary>Unfinished multipart uploads on one endpoint.</summary>
    public const int MaxUploads = 1000;

    public const int MaxObjectTags = 10,
        MaxBucketTags = 50,
        MaxTagKeyLength = 128,
        MaxTagValueLength = 256;
    public const int MaxRegionLength = 64;
    public const int MaxParts = 10_000,
        MinPartBytes = 5 << 20;
    public const int MaxXmlBytes = 2 << 20,
        MaxXmlDepth = 4;
}
