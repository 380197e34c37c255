using System.Buffers.Text;
using System.Text;
using System.Xml.Linq;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Crux.Store;
using Microsoft.AspNetCore.Http;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>The requests about buckets, and about many objects of one.</summary>
internal sealed class BucketOperations(ObjectIndex index)
{
    public async Task ListBucketsAsync(S3Request request)
    {
        var query = request.Target;
        var count = query.NumberOf("max-buckets", int.MaxValue);
        if (count == 0)
            throw S3Exception.Invalid("max-buckets must be at least 1.");
        var after = KeyOf(query["continuation-token"] ?? "");
        var found = (await index.ReadCatalogAsync(request.Aborted))
            .Buckets.Where(bucket =>
                bucket.Key.StartsWith(query["prefix"] ?? "", StringComparison.Ordinal)
                && string.CompareOrdinal(bucket.Key, after) > 0
            )
            .Where(bucket => query["bucket-region"] is not { } region || region == RegionOf(bucket.Value))
            .OrderBy(bucket => bucket.Key, StringComparer.Ordinal)
            .ToList();
        var page = found
            .Take(count)
            .Select(bucket =>
                Element("Bucket", Element("Name", bucket.Key), Time("CreationDate", bucket.Value.CreatedUnixSeconds))
            );
        var next = found.Count > count ? TokenOf(found[count - 1].Key) : null;
        await WriteAsync(
            request.Response,
            Element(
                "ListAllMyBucketsResult",
                Owner,
                Element("Buckets", page),
                Optional("ContinuationToken", next),
                Optional("Prefix", query["prefix"])
            )
        );
    }

    public async Task CreateAsync(S3Request request)
    {
        var body = await ReadAsync(request);
        // The region means nothing here, but clients expect to read it back.
        var region = TextOf(body, "LocationConstraint")?.Trim() ?? "";
        if (region.Length > S3Limits.MaxRegionLength || region.Any(letter => letter is < ' ' or > '~'))
            throw new S3Exception(
                400,
                "InvalidLocationConstraint",
                $"A region has at most {S3Limits.MaxRegionLength} ASCII characters."
            );
        if (Children(body, "Tags").Elements().Any())
            throw S3Exception.Unsupported(
                "tags in the request that creates a bucket",
                "Create it first, and then put its tags."
            );
        await index.CreateBucketAsync(request.Bucket, region, request.Aborted);
        request.Response.Headers.Location = $"/{request.Bucket}";
    }

    public Task HeadAsync(S3Request request) => index.GetBucketAsync(request.Bucket, request.Aborted);

    public async Task GetLocationAsync(S3Request request) =>
        await WriteAsync(
            request.Response,
            Element("LocationConstraint", (await index.GetBucketAsync(request.Bucket, request.Aborted)).Region)
        );

    /// <summary>An empty configuration says that versioning has never been on.</summary>
    public async Task GetVersioningAsync(S3Request request)
    {
        await HeadAsync(request);
        await WriteAsync(request.Response, Element("VersioningConfiguration"));
    }

    public async Task DeleteAsync(S3Request request)
    {
        await index.DeleteBucketAsync(request.Bucket, request.Aborted);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task ListObjectsAsync(S3Request request)
    {
        var query = request.Target;
        if (query["list-type"] is not (null or "2"))
            throw S3Exception.Invalid("list-type can only be 2.");
        XElement? Name(string element, string? key) => NameIn(query, element, key);
        var (isV2, prefix, maxKeys) = (
            query["list-type"] is not null,
            query["prefix"] ?? "",
            Math.Min(query.NumberOf("max-keys", S3Limits.PageSize), S3Limits.PageSize)
        );
        var after =
            !isV2 ? query["marker"]
            : query["continuation-token"] is { Length: > 0 } token ? KeyOf(token)
            : query["start-after"];
        var page = await index.ListAsync(
            request.Bucket,
            prefix,
            query["delimiter"] ?? "",
            after ?? "",
            maxKeys,
            request.Aborted
        );
        XElement?[] position = !isV2
            ? [Name("Marker", after ?? ""), Name("NextMarker", page.Next)]
            :
            [
                Element("KeyCount", page.Objects.Count + page.Prefixes.Count),
                Name("StartAfter", query["start-after"]),
                Optional("ContinuationToken", query["continuation-token"]),
                Optional("NextContinuationToken", page.Next is null ? null : TokenOf(page.Next)),
            ];
        var objects = page.Objects.Select(record =>
            Element("Contents", Describe(query, record), !isV2 || query["fetch-owner"] == "true" ? Owner : null)
        );
        await WriteAsync(
            request.Response,
            Element("ListBucketResult", Describe(request, page, maxKeys), position, objects, PrefixesOf(query, page))
        );
    }

    /// <summary>Lists each object as its only version. Programs that empty a bucket ask this way.</summary>
    public async Task ListVersionsAsync(S3Request request)
    {
        const string Version = ObjectOperations.NullVersion;
        var query = request.Target;
        if (query["version-id-marker"] is not (null or "" or Version))
            throw S3Exception.NoSuchVersion();
        var maxKeys = Math.Min(query.NumberOf("max-keys", S3Limits.PageSize), S3Limits.PageSize);
        var after = query["key-marker"] ?? "";
        var page = await index.ListAsync(
            request.Bucket,
            query["prefix"] ?? "",
            query["delimiter"] ?? "",
            after,
            maxKeys,
            request.Aborted
        );
        XElement?[] position =
        [
            NameIn(query, "KeyMarker", after),
            Element("VersionIdMarker", query["version-id-marker"]),
            NameIn(query, "NextKeyMarker", page.Next),
            Optional("NextVersionIdMarker", page.Next is null ? null : Version),
        ];
        var versions = page.Objects.Select(record =>
            Element("Version", Describe(query, record), Element("VersionId", Version), Element("IsLatest", true), Owner)
        );
        await WriteAsync(
            request.Response,
            Element("ListVersionsResult", Describe(request, page, maxKeys), position, versions, PrefixesOf(query, page))
        );
    }

    public async Task DeleteObjectsAsync(S3Request request)
    {
        var body = await ReadAsync(request);
        var keys = Children(body, "Object").Select(entry => TextOf(entry, "Key") ?? "").ToList();
        // The reader lets half a surrogate pair through, which no key has and no answer can carry.
        if (
            keys.Count is 0 or > S3Limits.PageSize
            || keys.Exists(key => key.Length == 0 || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(key)) != key)
        )
            throw S3Exception.MalformedXml();
        if (
            Children(body, "Object")
                .Elements()
                .FirstOrDefault(field => field.Name.LocalName != "Key" && field.Value is not ("" or "null")) is
            { } other
        )
            throw S3Exception.Unsupported($"{other.Name.LocalName} in a request to delete");
        var isQuiet = bool.TryParse(TextOf(body, "Quiet"), out var quiet) && quiet;
        var results = new List<XElement>();
        var done = 0;
        try
        {
            foreach (var batch in keys.Chunk(ObjectIndex.MaxChanged))
            {
                await index.ChangeAsync(request.Bucket, batch, _ => null, request.Aborted);
                done += batch.Length;
            }
        }
        catch (Exception problem) when (done > 0 && problem is S3Exception or GroupInfoException)
        {
            // An error for the whole request would deny what is deleted already.
            var code = (problem as S3Exception)?.Code ?? "ServiceUnavailable";
            results.AddRange(
                keys.Skip(done)
                    .Select(key =>
                        Element(
                            "Error",
                            Element("Key", key),
                            Element("Code", code),
                            Element("Message", problem.Message)
                        )
                    )
            );
        }
        results.InsertRange(0, keys.Take(isQuiet ? 0 : done).Select(key => Element("Deleted", Element("Key", key))));
        await WriteAsync(request.Response, Element("DeleteResult", results));
    }

    private static string RegionOf(BucketRecord bucket) => bucket.Region.Length > 0 ? bucket.Region : "us-east-1";

    private static XElement? NameIn(RequestTarget query, string element, string? key) =>
        query["encoding-type"] switch
        {
            null => Optional(element, key),
            "url" => Optional(element, key is null ? null : RequestTarget.EncodePath(key)),
            _ => throw S3Exception.Invalid("encoding-type can only be url."),
        };

    private static XElement?[] Describe(RequestTarget query, ListedObject record) =>
        [
            NameIn(query, "Key", record.Key),
            Time("LastModified", record.ModifiedUnixSeconds),
            Element("ETag", record.Etag),
            Element("Size", record.SizeBytes),
            StorageClass,
        ];

    /// <summary>What every kind of listing says about its page.</summary>
    private static XElement?[] Describe(S3Request request, ListingPage page, int maxKeys)
    {
        var query = request.Target;
        return
        [
            Element("Name", request.Bucket),
            NameIn(query, "Prefix", query["prefix"] ?? ""),
            NameIn(query, "Delimiter", query["delimiter"] is { Length: > 0 } delimiter ? delimiter : null),
            Element("MaxKeys", maxKeys),
            Optional("EncodingType", query["encoding-type"]),
            Element("IsTruncated", page.Next is not null),
        ];
    }

    private static IEnumerable<XElement> PrefixesOf(RequestTarget query, ListingPage page) =>
        page.Prefixes.Select(common => Element("CommonPrefixes", NameIn(query, "Prefix", common)));

    private static string TokenOf(string key) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key));

    private static string KeyOf(string token) =>
        Base64Url.IsValid(token)
            ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token))
            : throw S3Exception.Invalid("The continuation token is not one that this endpoint gave.");
}
