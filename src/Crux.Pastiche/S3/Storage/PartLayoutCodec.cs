using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Storage;

/// <summary>Packs the parts of a multipart object into its record. Any number of parts of one size takes about 25 bytes.</summary>
internal static class PartLayoutCodec
{
    /// <summary>The checksums of all parts of one object. If they are larger, only the object's own checksum is kept.</summary>
    public const int MaxChecksumBytes = 1024;

    /// <param name="algorithm">That of the object's checksum; null if it has none.</param>
    public static PartLayout Write(string uploadId, IReadOnlyList<ObjectRecord> parts, string? algorithm)
    {
        var layout = new PartLayout { Upload = HashOf(uploadId) };
        foreach (var part in parts)
        {
            if (layout.Runs.Count == 0 || layout.Runs[^1].SizeBytes != part.SizeBytes)
                layout.Runs.Add(new PartRun { SizeBytes = part.SizeBytes });
            layout.Runs[^1].Count++;
        }
        if (algorithm is not null && parts.All(part => part.Checksums.ContainsKey(algorithm)))
        {
            byte[] checksums = [.. parts.SelectMany(part => Convert.FromBase64String(part.Checksums[algorithm]))];
            layout.Checksums = checksums.Length <= MaxChecksumBytes ? ByteString.CopyFrom(checksums) : ByteString.Empty;
        }
        return layout;
    }

    /// <summary>Null for an object that was put whole, or stored by release 0.2.0, or whose layout is damaged.</summary>
    public static List<ObjectPart>? Read(ObjectRecord record)
    {
        if (record.Parts is not { } layout || !IsSound(layout, record.SizeBytes))
            return null;
        var sizes = layout.Runs.SelectMany(run => Enumerable.Repeat(run.SizeBytes, run.Count)).ToList();
        var width = layout.Checksums.Length / sizes.Count;
        var algorithm = width > 0 ? record.Checksums.Keys.FirstOrDefault() : null;
        var parts = new List<ObjectPart>();
        var offset = 0L;
        foreach (var (index, sizeBytes) in sizes.Index())
        {
            var checksums = new Dictionary<string, string>();
            if (algorithm is not null)
                checksums[algorithm] = Convert.ToBase64String(layout.Checksums.Span.Slice(index * width, width));
            parts.Add(new ObjectPart(index + 1, offset, sizeBytes, checksums));
            offset += sizeBytes;
        }
        return parts;
    }

    /// <summary>Whether this upload made the object.</summary>
    public static bool IsFrom(ObjectRecord record, string uploadId) => record.Parts?.Upload == HashOf(uploadId);

    private static bool IsSound(PartLayout layout, long sizeBytes) =>
        layout.Runs.All(run => run is { Count: > 0, SizeBytes: >= 0 and <= PasticheLimits.MaxFileBytes })
        && layout.Runs.Sum(run => (long)run.Count) is > 0 and <= S3Limits.MaxParts
        && layout.Runs.Sum(run => run.SizeBytes * run.Count) == sizeBytes;

    private static ulong HashOf(string uploadId) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(uploadId)));
}
