using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Files;

namespace Crux.Pastiche.S3.Storage;

/// <summary>Where the objects' records are in group info.</summary>
/// <remarks>
/// Up to the limits of <see cref="S3Limits"/> each record has a key of its own. Further records share compressed pages.
/// A record stays where it is until its object is deleted. Should an object have both kinds, the one with its own key counts.
/// </remarks>
internal static class IndexLayout
{
    /// <summary>The catalog and all records are below it.</summary>
    public const string Root = "crux/s3/";

    private const string ObjectPrefix = Root + "v1/objects/";

    // Hashed, because an object's key may be longer than a key of group info, and may have control characters.
    public static string KeyOf(string bucket, string key) =>
        $"{ObjectPrefix}{bucket}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}";

    public static bool IsPage(string key) => key.StartsWith(PageCodec.Prefix, StringComparison.Ordinal);

    /// <summary>A record that has its own key; null if it is missing or damaged.</summary>
    public static ObjectRecord? Parse(ReadOnlyMemory<byte>? value) =>
        value is { } stored
        && Records.TryParse(ObjectRecord.Parser, stored.Span) is { } record
        && Checksum.TryParse(record.Checksum, out _, out _)
            ? record
            : null;

    public static BucketObject? Find(ObjectPage page, string bucket, string key) =>
        page.Objects.FirstOrDefault(it => it.Record.Key == key && it.Bucket == bucket);

    /// <summary>The objects that any key below <see cref="Root"/> holds.</summary>
    public static IEnumerable<BucketObject> ObjectsOf(string key, ReadOnlyMemory<byte>? value)
    {
        if (IsPage(key))
            return PageCodec.Read(key, value).Objects;
        return key.StartsWith(ObjectPrefix, StringComparison.Ordinal) && Parse(value) is { } record
            ? [new() { Bucket = key[ObjectPrefix.Length..].Split('/')[0], Record = record }]
            : [];
    }
}
