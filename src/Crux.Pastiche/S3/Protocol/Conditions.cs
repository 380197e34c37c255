using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>Evaluates conditional headers and ranges, in the order of RFC 9110.</summary>
internal static class Conditions
{
    /// <summary>False if the caller's copy is current.</summary>
    /// <param name="prefix">Precedes the header names in a request to copy.</param>
    /// <exception cref="S3Exception">If-Match or If-Unmodified-Since does not hold.</exception>
    public static bool AllowRead(IHeaderDictionary headers, ObjectRecord record, string prefix = "")
    {
        if (
            (Matches(headers[prefix + "if-match"], record) ?? !IsNewer(record, headers[prefix + "if-unmodified-since"]))
            == false
        )
            throw S3Exception.PreconditionFailed();
        return !Matches(headers[prefix + "if-none-match"], record)
            ?? IsNewer(record, headers[prefix + "if-modified-since"])
            ?? true;
    }

    /// <param name="existing">What would be replaced or deleted.</param>
    public static void DemandForWrite(IHeaderDictionary headers, ObjectRecord? existing)
    {
        if (existing is null && headers.IfMatch.Count > 0)
            throw S3Exception.NoSuchKey();
        if (
            existing is not null
            && (Matches(headers.IfMatch, existing) == false || Matches(headers.IfNoneMatch, existing) == true)
        )
            throw S3Exception.PreconditionFailed();
    }

    public static bool AllowRange(IHeaderDictionary headers, ObjectRecord record) =>
        (string?)headers.IfRange is not { } validator
        || validator == record.Etag
        || (
            HeaderUtilities.TryParseDate(validator, out var date)
            && date.ToUnixTimeSeconds() == record.ModifiedUnixSeconds
        );

    /// <summary>Null unless the text is one range of bytes; S3 then sends the whole object.</summary>
    public static (long Offset, long Length)? RangeOf(string? text, long sizeBytes)
    {
        if (
            !RangeHeaderValue.TryParse(text, out var header)
            || header.Unit != "bytes"
            || header.Ranges.ToList() is not [var range]
        )
            return null;
        var (first, last) = range.From is { } from
            ? (from, Math.Min(range.To ?? sizeBytes, sizeBytes - 1))
            : (Math.Max(0, sizeBytes - range.To!.Value), sizeBytes - 1);
        return first <= last
            ? (first, last - first + 1)
            : throw new S3Exception(
                416,
                "InvalidRange",
                $"The range is outside the object, which has {sizeBytes} bytes."
            );
    }

    /// <summary>The range of a part that is copied. Unlike that of a read, it must name both ends and lie within the object.</summary>
    public static (long Offset, long Length) CopyRangeOf(string text, long sizeBytes)
    {
        if (
            !RangeHeaderValue.TryParse(text, out var header)
            || header.Unit != "bytes"
            || header.Ranges.ToList() is not [{ From: { } first, To: { } last }]
        )
            throw S3Exception.Invalid("x-amz-copy-source-range must be bytes=FIRST-LAST.");
        return last < sizeBytes
            ? (first, last - first + 1)
            : throw new S3Exception(
                400,
                "InvalidRange",
                $"The range ends outside the source, which has {sizeBytes} bytes."
            );
    }

    private static bool? Matches(string? etags, ObjectRecord record) =>
        etags
            ?.Split(',', StringSplitOptions.TrimEntries)
            .Any(etag => etag == "*" || etag.Trim('"') == record.Etag.Trim('"'));

    private static bool? IsNewer(ObjectRecord record, string? date) =>
        HeaderUtilities.TryParseDate(date, out var since)
            ? record.ModifiedUnixSeconds > since.ToUnixTimeSeconds()
            : null;
}
