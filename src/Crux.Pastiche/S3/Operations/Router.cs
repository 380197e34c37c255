using Crux.Pastiche.S3.Protocol;

namespace Crux.Pastiche.S3.Operations;

/// <summary>Maps a request to its operation. A parameter or header that asks for anything else gives 501, so that no wish is ignored silently.</summary>
internal sealed class Router(
    BucketOperations buckets,
    ObjectOperations objects,
    MultipartOperations multipart,
    UploadCompletion completion,
    TagOperations tags,
    AttributeOperations attributes
)
{
    private static readonly string[] KnownHeaders =
    [
        "date",
        "content-sha256",
        "decoded-content-length",
        "trailer",
        "te",
        "user-agent",
        "api-version",
        "security-token",
        "metadata-directive",
        "tagging-directive",
        "sdk-checksum-algorithm",
        "checksum-algorithm",
        "checksum-mode",
        "checksum-type",
        "mp-object-size",
        "copy-source",
        "copy-source-range",
        "copy-source-if-match",
        "copy-source-if-none-match",
        "copy-source-if-modified-since",
        "copy-source-if-unmodified-since",
        .. Digest.Algorithms.Select(name => $"checksum-{name}"),
        "tagging",
        "object-attributes",
        "max-parts",
        "part-number-marker",
        "bypass-governance-retention",
    ];

    /// <summary>Headers of unsupported features, with the values that ask for nothing.</summary>
    private static readonly string[] Defaults =
    [
        "acl:private",
        "acl:bucket-owner-full-control",
        "acl:",
        "storage-class:STANDARD",
        "bucket-object-lock-enabled:false",
    ];

    public Task RunAsync(S3Request request)
    {
        var (method, target) = (request.Http.Request.Method, request.Target);
        var route = (
            target.Bucket.Length == 0 ? ForService(method)
            : target.Key.Length == 0 ? ForBucket(method, target)
            : ForObject(method, target, request.Headers.ContainsKey(ObjectOperations.CopySource))
        ) ?? throw S3Exception.Unsupported($"this {method} request");
        // SDKs add x-id, the name of the operation.
        if (
            target.Query.Keys.Except([.. route.Parameters, .. RequestSignature.Parameters, "x-id"]).FirstOrDefault() is
            { } parameter
        )
            throw Refusals.Of($"the parameter '{parameter}' in this request", parameter);
        if (target["versionId"] is not (null or ObjectOperations.NullVersion))
            throw S3Exception.NoSuchVersion();
        if (
            request
                .Headers.FirstOrDefault(header => !IsSupported(header.Key.ToLowerInvariant(), $"{header.Value}"))
                .Key is
            { } name
        )
            throw Refusals.Of($"what the header {name} asks for", name);
        return request.Credential.Record.ReadOnly && method is not ("GET" or "HEAD")
            ? throw S3Exception.Denied("This key may only read.")
            : route.Operation(request);
    }

    private static bool IsSupported(string name, string value)
    {
        const string Prefix = "x-amz-";
        return !name.StartsWith(Prefix, StringComparison.Ordinal)
            || name.StartsWith(ObjectHeaders.MetadataPrefix, StringComparison.Ordinal)
            || KnownHeaders.Contains(name[Prefix.Length..])
            || Defaults.Contains($"{name[Prefix.Length..]}:{value}", StringComparer.OrdinalIgnoreCase);
    }

    private Route? ForService(string method) =>
        method == "GET"
            ? new(buckets.ListBucketsAsync, "max-buckets", "continuation-token", "prefix", "bucket-region")
            : null;

    private Route? ForBucket(string method, RequestTarget target) =>
        method switch
        {
            _ when target["tagging"] is not null => ForTags(method),
            "GET" when target["versioning"] is not null => new(buckets.GetVersioningAsync, "versioning"),
            "GET" when target["versions"] is not null => new(
                buckets.ListVersionsAsync,
                "versions",
                "prefix",
                "delimiter",
                "max-keys",
                "encoding-type",
                "key-marker",
                "version-id-marker"
            ),
            "GET" when target["location"] is not null => new(buckets.GetLocationAsync, "location"),
            "GET" when target["uploads"] is not null => new(
                multipart.ListUploadsAsync,
                "uploads",
                "prefix",
                "max-uploads",
                "key-marker",
                "upload-id-marker"
            ),
            "GET" => new(
                buckets.ListObjectsAsync,
                "list-type",
                "prefix",
                "delimiter",
                "max-keys",
                "encoding-type",
                "marker",
                "continuation-token",
                "start-after",
                "fetch-owner"
            ),
            "HEAD" => new(buckets.HeadAsync),
            "PUT" => new(buckets.CreateAsync),
            "DELETE" => new(buckets.DeleteAsync),
            "POST" when target["delete"] is not null => new(buckets.DeleteObjectsAsync, "delete"),
            _ => null,
        };

    private Route? ForObject(string method, RequestTarget target, bool isCopy) =>
        (method, IsUpload: target["uploadId"] is not null) switch
        {
            ("GET", true) => new(multipart.ListPartsAsync, "uploadId", "max-parts", "part-number-marker"),
            ("PUT", true) => new(isCopy ? multipart.CopyPartAsync : multipart.PutPartAsync, "uploadId", "partNumber"),
            ("POST", true) => new(completion.CompleteAsync, "uploadId"),
            ("DELETE", true) => new(multipart.AbortAsync, "uploadId"),
            ("POST", _) when target["uploads"] is not null => new(multipart.CreateAsync, "uploads"),
            _ when target["tagging"] is not null => ForTags(method),
            ("GET", _) when target["attributes"] is not null => new(attributes.GetAsync, "attributes", "versionId"),
            ("GET" or "HEAD", _) => new(
                objects.GetAsync,
                [.. ObjectHeaders.Overrides, "x-amz-checksum-mode", "X-Amz-Checksum-Mode", "partNumber", "versionId"]
            ),
            ("PUT", _) => new(isCopy ? objects.CopyAsync : objects.PutAsync),
            ("DELETE", _) => new(objects.DeleteAsync, "versionId"),
            _ => null,
        };

    private Route? ForTags(string method) =>
        method switch
        {
            "GET" => new(tags.GetAsync, "tagging", "versionId"),
            "PUT" => new(tags.PutAsync, "tagging", "versionId"),
            "DELETE" => new(tags.DeleteAsync, "tagging", "versionId"),
            _ => null,
        };

    private sealed record Route(Func<S3Request, Task> Operation, params string[] Parameters);
}
