using System.Buffers.Text;
using System.Text;
using System.Xml.Linq;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Microsoft.AspNetCore.Http;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>The requests about buckets, and about many objects of one.</summary>
internal sealed class BucketOperations(ObjectIndex index)
{
    public async Task ListBucketsAsync(S3Request request)
    {
        var buckets = (await index.ReadCatalogAsync(request.Aborted)).Buckets.OrderBy(bucket => bucket.Key, StringComparer.Ordinal)
            .Select(bucket => Element("Bucket", Element("Name", bucket.Key), Time("CreationDate", bucket.Value.CreatedUnixSeconds)));
        await WriteAsync(request.Response, Element("ListAllMyBucketsResult", Owner, Element("Buckets", buckets)));
    }

    public async Task CreateAsync(S3Request request)
    {
        // The body names a region, which means nothing here.
        await ReadAsync(request);
        await index.CreateBucketAsync(request.Bucket, request.Aborted);
        request.Response.Headers.Location = $"/{request.Bucket}";
    }

    public Task HeadAsync(S3Request request) => index.DemandBucketAsync(request.Bucket, request.Aborted);

    public async Task GetLocationAsync(S3Request request)
    {
        await HeadAsync(request);
        await WriteAsync(request.Response, Element("LocationConstraint"));
    }

    public async Task DeleteAsync(S3Request request)
    {
        await index.DeleteBucketAsync(request.Bucket, request.Aborted);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task ListObjectsAsync(S3Request request)
    {
        var query = request.Target;
        if (query["encoding-type"] is not (null or "url") || query["list-type"] is not (null or "2"))
            throw S3Exception.Invalid("encoding-type can only be url, and list-type only 2.");
        XElement? Name(string element, string? key) => Optional(element, key is null || query["encoding-type"] is null ? key : RequestTarget.EncodePath(key));
        var (isV2, prefix, maxKeys) = (query["list-type"] is not null, query["prefix"] ?? "", Math.Min(query.NumberOf("max-keys", S3Limits.PageSize), S3Limits.PageSize));
        var after = !isV2 ? query["marker"] : query["continuation-token"] is { Length: > 0 } token ? KeyOf(token) : query["start-after"];
        var page = ListingPage.Of(await index.ListAsync(request.Bucket, request.Aborted), prefix, query["delimiter"] ?? "", after ?? "", maxKeys);
        XElement?[] position = !isV2 ? [Name("Marker", after ?? ""), Name("NextMarker", page.Next)] :
        [
            Element("KeyCount", page.Objects.Count + page.Prefixes.Count), Name("StartAfter", query["start-after"]), Optional("ContinuationToken", query["continuation-token"]),
            Optional("NextContinuationToken", page.Next is null ? null : Base64Url.EncodeToString(Encoding.UTF8.GetBytes(page.Next))),
        ];
        var objects = page.Objects.Select(record => Element(
            "Contents", Name("Key", record.Key), Time("LastModified", record.ModifiedUnixSeconds), Element("ETag", record.Etag), Element("Size", record.SizeBytes), StorageClass,
            !isV2 || query["fetch-owner"] == "true" ? Owner : null));
        await WriteAsync(request.Response, Element(
            "ListBucketResult", Element("Name", request.Bucket), Name("Prefix", prefix), Name("Delimiter", query["delimiter"]), Element("MaxKeys", maxKeys),
            Optional("EncodingType", query["encoding-type"]), Element("IsTruncated", page.Next is not null), position, objects,
            page.Prefixes.Select(common => Element("CommonPrefixes", Name("Prefix", common)))));
    }

    public async Task DeleteObjectsAsync(S3Request request)
    {
        var body = await ReadAsync(request);
        var keys = Children(body, "Object").Select(entry => TextOf(entry, "Key") ?? "").ToList();
        // The reader lets half a surrogate pair through, which no key has and no answer can carry.
        if (keys.Count is 0 or > S3Limits.PageSize || keys.Exists(key => key.Length == 0 || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(key)) != key))
            throw S3Exception.MalformedXml();
        if (Children(body, "Object").Elements().FirstOrDefault(field => field.Name.LocalName != "Key" && field.Value is not ("" or "null")) is { } other)
            throw S3Exception.Unsupported($"{other.Name.LocalName} in a request to delete");
        foreach (var batch in keys.Chunk(ObjectIndex.MaxChanged))
            await index.ChangeAsync(request.Bucket, batch, record: null, _ => { }, request.Aborted);
        var isQuiet = bool.TryParse(TextOf(body, "Quiet"), out var quiet) && quiet;
        await WriteAsync(request.Response, Element("DeleteResult", isQuiet ? [] : keys.Select(key => Element("Deleted", Element("Key", key)))));
    }

    private static string KeyOf(string token) =>
        Base64Url.IsValid(token) ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token)) : throw S3Exception.Invalid("The continuation token is not one that this endpoint gave.");
}
