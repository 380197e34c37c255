using System.Xml.Linq;
using Microsoft.AspNetCore.Http;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>The checksum that a client wants for an object.</summary>
/// <param name="IsComposite">It is the checksum of the parts' checksums, and not of the content.</param>
internal sealed record ChecksumChoice(string Algorithm, bool IsComposite)
{
    public const string AlgorithmHeader = "x-amz-checksum-algorithm";
    public const string TypeHeader = "x-amz-checksum-type";

    private const string Composite = "COMPOSITE";
    private const string FullObject = "FULL_OBJECT";

    public string Type => IsComposite ? Composite : FullObject;

    /// <summary>The algorithm that a request names, in lower case; null if it names none.</summary>
    public static string? AlgorithmOf(IHeaderDictionary headers)
    {
        var algorithm = $"{headers[AlgorithmHeader]}".ToLowerInvariant();
        if (algorithm.Length > 0 && !Digest.Algorithms.Contains(algorithm))
            throw Refused(
                $"{AlgorithmHeader} must be one of {string.Join(", ", Digest.Algorithms).ToUpperInvariant()}."
            );
        return algorithm.Length > 0 ? algorithm : null;
    }

    /// <summary>What the request that starts a multipart upload asks for, with S3's defaults; null for no checksum.</summary>
    public static ChecksumChoice? ForUpload(IHeaderDictionary headers)
    {
        var type = $"{headers[TypeHeader]}".ToUpperInvariant();
        if (AlgorithmOf(headers) is not { } algorithm)
            return type.Length == 0 ? null : throw Refused($"{TypeHeader} needs {AlgorithmHeader}.");
        string[] types = algorithm switch
        {
            "crc64nvme" => [FullObject],
            "crc32" or "crc32c" => [Composite, FullObject],
            _ => [Composite],
        };
        if (type.Length > 0 && !types.Contains(type))
            throw Refused($"With {algorithm.ToUpperInvariant()}, {TypeHeader} must be {string.Join(" or ", types)}.");
        return new ChecksumChoice(algorithm, (type.Length > 0 ? type : types[0]) == Composite);
    }

    /// <summary>Null if the upload was started without an algorithm.</summary>
    public static ChecksumChoice? Of(UploadRecord upload) =>
        upload.ChecksumAlgorithm.Length > 0 ? new(upload.ChecksumAlgorithm, upload.IsComposite) : null;

    /// <summary>Null if the object has no checksum. A composite one ends in a hyphen and the number of parts.</summary>
    public static string? TypeOf(ObjectRecord record) =>
        record
            .Checksums.Values.Select(value => value.Contains('-', StringComparison.Ordinal) ? Composite : FullObject)
            .FirstOrDefault();

    public static string ElementOf(string algorithm) => $"Checksum{algorithm.ToUpperInvariant()}";

    public static IEnumerable<XElement> ValuesOf(IDictionary<string, string> checksums) =>
        checksums.Select(checksum => S3Xml.Element(ElementOf(checksum.Key), checksum.Value));

    /// <summary>The elements for an object's checksums and their type.</summary>
    public static List<XElement?> Describe(ObjectRecord record) =>
        [.. ValuesOf(record.Checksums), S3Xml.Optional("ChecksumType", TypeOf(record))];

    public static S3Exception Refused(string message) => new(400, "InvalidRequest", message);
}
