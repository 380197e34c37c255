using System.Text;
using Microsoft.AspNetCore.Http;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>The headers that are stored with an object, and sent back with it.</summary>
internal static class ObjectHeaders
{
    public const string MetadataPrefix = "x-amz-meta-";

    private static readonly string[] Stored =
    [
        "content-type",
        "content-encoding",
        "content-disposition",
        "content-language",
        "cache-control",
        "expires",
    ];

    /// <summary>The query parameters that replace a stored header in one answer.</summary>
    public static IEnumerable<string> Overrides => Stored.Select(name => $"response-{name}");

    /// <summary>A record with the key, the headers and the tags of a request.</summary>
    public static ObjectRecord Read(S3Request request)
    {
        var record = new ObjectRecord { Key = request.Key };
        foreach (
            var (name, value) in request.Headers.Select(header => (header.Key.ToLowerInvariant(), $"{header.Value}"))
        )
        {
            var kept =
                name == "content-encoding"
                    ? string.Join(',', value.Split(',').Where(coding => coding.Trim() != "aws-chunked")).Trim()
                    : value;
            if (IsMetadata(name) || (Stored.Contains(name) && kept.Length > 0))
                record.Headers[name] = name.All(IsTokenCharacter)
                    ? Checked(kept)
                    : throw S3Exception.Invalid("A metadata name has a character that HTTP does not allow.");
        }
        var metadataBytes = record
            .Headers.Where(header => IsMetadata(header.Key))
            .Sum(header => header.Key.Length - MetadataPrefix.Length + header.Value.Length);
        if (metadataBytes > S3Limits.MaxMetadataBytes || record.CalculateSize() > S3Limits.MaxHeaderBytes)
            throw new S3Exception(
                400,
                "MetadataTooLarge",
                $"An object has at most {S3Limits.MaxMetadataBytes} bytes of metadata, and {S3Limits.MaxHeaderBytes} bytes of headers."
            );
        record.Tags.Add(Tags.Parse($"{request.Headers[Tags.Header]}"));
        return record;
    }

    public static void Write(ObjectRecord record, RequestTarget target, IHeaderDictionary response)
    {
        (response.ContentType, response.AcceptRanges, response.XContentTypeOptions) = (
            "application/octet-stream",
            "bytes",
            "nosniff"
        );
        foreach (
            var (name, value) in record.Headers.Where(header => IsMetadata(header.Key) || Stored.Contains(header.Key))
        )
            response[name] = value;
        if (record.Tags.Count > 0)
            response["x-amz-tagging-count"] = $"{record.Tags.Count}";
        foreach (var name in Stored)
        {
            if (target[$"response-{name}"] is { } value)
                response[name] = Checked(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(value)));
        }
    }

    /// <param name="type">That of the object's checksum; null for none.</param>
    public static void WriteChecksums(IDictionary<string, string> checksums, string? type, IHeaderDictionary response)
    {
        foreach (var (algorithm, value) in checksums)
            response[Digest.HeaderPrefix + algorithm] = value;
        if (type is not null && checksums.Count > 0)
            response[ChecksumChoice.TypeHeader] = type;
    }

    private static bool IsMetadata(string name) => name.StartsWith(MetadataPrefix, StringComparison.Ordinal);

    private static bool IsTokenCharacter(char letter) =>
        char.IsAsciiLetterOrDigit(letter) || "!#$%&'*+-.^_`|~".Contains(letter, StringComparison.Ordinal);

    private static string Checked(string value) =>
        value.Any(letter => letter is (< ' ' and not '\t') or '\x7f')
            ? throw S3Exception.Invalid("A header can't have control characters.")
            : value;
}
