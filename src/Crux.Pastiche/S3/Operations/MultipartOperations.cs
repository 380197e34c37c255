using System.Globalization;
using System.Xml.Linq;
using Crux.Pastiche.Cache;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Crux.Pastiche.Transfers;
using Microsoft.AspNetCore.Http;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>The requests of a multipart upload. Completing it joins the parts into one file of pastiche.</summary>
internal sealed class MultipartOperations(UploadStore uploads, ObjectIndex index, ObjectWriter writer, ObjectOperations objects, PasticheParts pastiche)
{
    public async Task CreateAsync(S3Request request)
    {
        var upload = new UploadRecord { Bucket = request.Bucket, AccessKey = request.Credential.Record.AccessKey, Object = ObjectHeaders.Read(request) };
        upload.Object.ModifiedUnixSeconds = index.NowUnixSeconds;
        await writer.CheckAsync(request, upload.Object);
        await uploads.CreateAsync(upload);
        await WriteAsync(request.Response, Element("InitiateMultipartUploadResult", NamesOf(upload)));
    }

    public async Task PutPartAsync(S3Request request)
    {
        using var payload = new Payload(request);
        async Task<ObjectRecord> ReceiveAsync(Action<ReadOnlyMemory<byte>> write)
        {
            await BlockPump.RunAsync(payload.ReadAsync, [.. payload.Consumers(hasSha256: false), write]);
            var part = new ObjectRecord();
            payload.Verify(part);
            return part;
        }
        ObjectHeaders.WriteChecksums(await uploads.PutPartAsync(OwnUploadOf(request), NumberOf(request), payload.SizeBytes, ReceiveAsync, request.Aborted), request.Response.Headers);
    }

    public async Task CopyPartAsync(S3Request request)
    {
        var source = await objects.FindSourceAsync(request);
        var (offset, length) = (string?)request.Headers["x-amz-copy-source-range"] is not { } range ? (0, source.SizeBytes)
            : Conditions.RangeOf(range, source.SizeBytes) ?? throw S3Exception.Invalid("x-amz-copy-source-range must be bytes=FIRST-LAST.");
        async Task<ObjectRecord> ReceiveAsync(Action<ReadOnlyMemory<byte>> write)
        {
            using var md5 = new Digest(Digest.Md5);
            await using var content = new BlockReader(pastiche.Reader.ReadAsync(Checksum.Parse(source.Checksum), offset, length, request.Aborted));
            await BlockPump.RunAsync(content.ReadAsync, [md5.Append, write]);
            return new ObjectRecord { SizeBytes = length, Etag = Digest.EtagOf(md5.Value), IsCopy = true };
        }
        var part = await uploads.PutPartAsync(OwnUploadOf(request), NumberOf(request), length, ReceiveAsync, request.Aborted);
        await WriteAsync(request.Response, Element("CopyPartResult", Time("LastModified", part.ModifiedUnixSeconds), Element("ETag", part.Etag)));
    }

    public async Task CompleteAsync(S3Request request)
    {
        var upload = OwnUploadOf(request);
        var listed = Children(await ReadAsync(request, hasChecksums: false), "Part").ToList();
        var parts = listed.Count is 0 or > S3Limits.MaxParts ? throw S3Exception.MalformedXml() : await Disk.RunAsync(() => listed.ConvertAll(entry => FindPart(upload, entry)));
        if (parts.Zip(parts.Skip(1)).Any(pair => pair.First.Number >= pair.Second.Number))
            throw new S3Exception(400, "InvalidPartOrder", "The parts must be listed in ascending order.");
        if (parts.SkipLast(1).Any(it => it.Part.SizeBytes < S3Limits.MinPartBytes))
            throw new S3Exception(400, "EntityTooSmall", $"Every part but the last needs at least {S3Limits.MinPartBytes >> 20} MiB.");
        var record = upload.Object;
        if ((record.SizeBytes = parts.Sum(it => it.Part.SizeBytes)) > PasticheLimits.MaxFileBytes)
            throw S3Exception.TooLarge();
        if ((string?)request.Headers["x-amz-mp-object-size"] is { } size && size != $"{record.SizeBytes}")
            throw new S3Exception(400, "InvalidRequest", "The parts don't add up to x-amz-mp-object-size.");
        record.Etag = Digest.EtagOf(Digest.Of(Digest.Md5, parts.Select(it => Convert.FromHexString(it.Part.Etag.Trim('"')))), $"-{parts.Count}");
        await writer.CheckAsync(request, record);
        await WriteWhenDoneAsync(request.Response, JoinAsync(request, upload, parts), pastiche.Network.Time);
    }

    public async Task AbortAsync(S3Request request)
    {
        await uploads.DeleteAsync(UploadOf(request).Id);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public Task ListPartsAsync(S3Request request)
    {
        var (upload, after, count) = (UploadOf(request), request.Target.NumberOf("part-number-marker", 0), PageSizeOf(request, "max-parts"));
        var numbers = uploads.ListNumbers(upload).Where(number => number > after).ToList();
        var parts = from number in numbers.Take(count)
                    let part = uploads.GetPart(upload, number)
                    select Element(
                        "Part", Element("PartNumber", number), Time("LastModified", part.ModifiedUnixSeconds), Element("ETag", part.Etag), Element("Size", part.SizeBytes),
                        part.Checksums.Select(checksum => Element(ElementOf(checksum.Key), checksum.Value)));
        return WriteAsync(request.Response, Element(
            "ListPartsResult", NamesOf(upload), StorageClass, Element("PartNumberMarker", after), Element("NextPartNumberMarker", numbers.Take(count).LastOrDefault()),
            Element("MaxParts", count), Element("IsTruncated", numbers.Count > count), parts));
    }

    public async Task ListUploadsAsync(S3Request request)
    {
        await index.DemandBucketAsync(request.Bucket, request.Aborted);
        var (query, count) = (request.Target, PageSizeOf(request, "max-uploads"));
        bool IsAfterMarker(UploadRecord upload) => KeyOrder.Instance.Compare(upload.Object.Key, query["key-marker"]) is var order
            && (order > 0 || (order == 0 && query["upload-id-marker"] is { } id && string.CompareOrdinal(upload.Id, id) > 0));
        var found = uploads.List(request.Bucket).Where(upload => upload.Object.Key.StartsWith(query["prefix"] ?? "", StringComparison.Ordinal) && IsAfterMarker(upload))
            .OrderBy(upload => upload.Object.Key, KeyOrder.Instance).ThenBy(upload => upload.Id, StringComparer.Ordinal).ToList();
        var last = found.Take(count).LastOrDefault();
        await WriteAsync(request.Response, Element(
            "ListMultipartUploadsResult", Element("Bucket", request.Bucket), Element("MaxUploads", count), Element("IsTruncated", found.Count > count),
            Optional("NextKeyMarker", last?.Object.Key), Optional("NextUploadIdMarker", last?.Id),
            found.Take(count).Select(upload => Element("Upload", NamesOf(upload).Skip(1), Owner, StorageClass, Time("Initiated", upload.Object.ModifiedUnixSeconds)))));
    }

    private static List<XElement> NamesOf(UploadRecord upload) => [Element("Bucket", upload.Bucket), Element("Key", upload.Object.Key), Element("UploadId", upload.Id)];

    private static string ElementOf(string algorithm) => $"Checksum{algorithm.ToUpperInvariant()}";

    private static int PageSizeOf(S3Request request, string name) => Math.Clamp(request.Target.NumberOf(name, S3Limits.PageSize), 1, S3Limits.PageSize);

    private static int NumberOf(S3Request request) =>
        request.Target.NumberOf("partNumber", 0) is >= 1 and <= S3Limits.MaxParts and var number ? number : throw S3Exception.Invalid($"partNumber must be from 1 to {S3Limits.MaxParts}.");

    /// <summary>The checksum of the parts' checksums, which a client may give instead of that of the content.</summary>
    private static string CompositeOf(string algorithm, IEnumerable<ObjectRecord> parts) => Convert.ToBase64String(
        Digest.Of(algorithm, parts.Select(part => part.Checksums.TryGetValue(algorithm, out var value) ? Convert.FromBase64String(value) : throw Digest.Mismatch(algorithm))));

    private UploadRecord UploadOf(S3Request request) => uploads.Get(request.Target["uploadId"]!, request.Bucket, request.Key);

    // Otherwise a key that may not publish could add content to the upload of one that may.
    private UploadRecord OwnUploadOf(S3Request request) =>
        UploadOf(request) is var upload && upload.AccessKey == request.Credential.Record.AccessKey ? upload : throw S3Exception.Denied("Another key started this upload.");

    private (int Number, ObjectRecord Part) FindPart(UploadRecord upload, XElement entry)
    {
        var part = int.TryParse(TextOf(entry, "PartNumber"), CultureInfo.InvariantCulture, out var number) ? uploads.GetPart(upload, number) : throw S3Exception.MalformedXml();
        var matches = TextOf(entry, "ETag")?.Trim().Trim('"') == part.Etag.Trim('"')
            && Digest.Algorithms.All(name => TextOf(entry, ElementOf(name)) is not { Length: > 0 } claimed || claimed == part.Checksums.GetValueOrDefault(name));
        return matches ? (number, part) : throw UploadStore.InvalidPart(number);
    }

    private async Task<XElement> JoinAsync(S3Request request, UploadRecord upload, List<(int Number, ObjectRecord Part)> parts)
    {
        var (record, algorithm) = (upload.Object, Array.Find(Digest.Algorithms, name => request.Headers.ContainsKey(Digest.HeaderPrefix + name)));
        using var digest = algorithm is null ? null : new Digest(algorithm);
        using var content = pastiche.Intake.NewFile();
        await content.OpenAsync(record.SizeBytes, request.Aborted);
        await using (var blocks = new BlockReader(uploads.Read(upload, parts).ToAsyncEnumerable()))
            await content.ReceiveAsync(blocks.ReadAsync, digest is null ? [] : [digest.Append], request.Aborted);
        if (algorithm is not null)
        {
            var claimed = RequestTarget.Split($"{request.Headers[Digest.HeaderPrefix + algorithm]}", '-').Before;
            if (claimed != (record.Checksums[algorithm] = Convert.ToBase64String(digest!.Value)) && claimed != CompositeOf(algorithm, parts.Select(it => it.Part)))
                throw Digest.Mismatch(algorithm);
        }
        await writer.StoreAsync(request, record, content, mayPublish: !parts.Exists(it => it.Part.IsCopy));
        await uploads.DeleteAsync(upload.Id);
        var location = $"{request.Http.Request.Scheme}://{request.Headers.Host}{request.Target.RawPath}";
        return Element("CompleteMultipartUploadResult", Element("Location", location), NamesOf(upload).SkipLast(1), Element("ETag", record.Etag));
    }
}
