using System.Xml.Linq;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Microsoft.AspNetCore.Http;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>Answers GetObjectAttributes, from the index alone.</summary>
internal sealed class AttributeOperations(ObjectIndex index)
{
    private const string Header = "x-amz-object-attributes";

    private static readonly string[] Names = ["ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"];

    public async Task GetAsync(S3Request request)
    {
        var wanted = $"{request.Headers[Header]}".Split(',', StringSplitOptions.TrimEntries);
        if (wanted.Except(Names, StringComparer.OrdinalIgnoreCase).Any())
            throw S3Exception.Invalid($"{Header} must list some of {string.Join(", ", Names)}.");
        var record = await index.GetAsync(request.Bucket, request.Key, request.Aborted);
        request.Response.Headers.LastModified = DateTimeOffset
            .FromUnixTimeSeconds(record.ModifiedUnixSeconds)
            .ToString("R");
        if (!Conditions.AllowRead(request.Headers, record))
        {
            request.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        XElement?[] attributes =
        [
            Element("ETag", record.Etag.Trim('"')),
            record.Checksums.Count > 0 ? Element("Checksum", ChecksumChoice.Describe(record)) : null,
            PartLayoutCodec.Read(record) is { } parts ? PageOf(parts, request.Headers) : null,
            StorageClass,
            Element("ObjectSize", record.SizeBytes),
        ];
        var chosen = attributes.Where(attribute =>
            wanted.Contains(attribute?.Name.LocalName, StringComparer.OrdinalIgnoreCase)
        );
        await WriteAsync(request.Response, Element("GetObjectAttributesResponse", chosen));
    }

    private static XElement PageOf(List<ObjectPart> parts, IHeaderDictionary headers)
    {
        int NumberOf(string name, int fallback) => RequestTarget.ParseNumber(name, headers[name], fallback);
        var after = NumberOf("x-amz-part-number-marker", 0);
        var count = Math.Clamp(NumberOf("x-amz-max-parts", S3Limits.PageSize), 1, S3Limits.PageSize);
        var page = parts.Skip(after).Take(count).ToList();
        var last = page.Count > 0 ? page[^1].Number : after;
        return Element(
            "ObjectParts",
            Element("PartsCount", parts.Count),
            Element("PartNumberMarker", after),
            Element("NextPartNumberMarker", last),
            Element("MaxParts", count),
            Element("IsTruncated", last < parts.Count),
            page.Select(part =>
                Element(
                    "Part",
                    Element("PartNumber", part.Number),
                    Element("Size", part.SizeBytes),
                    ChecksumChoice.ValuesOf(part.Checksums)
                )
            )
        );
    }
}
