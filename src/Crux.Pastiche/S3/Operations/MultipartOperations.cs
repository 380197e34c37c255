using System.Xml.Linq;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Crux.Pastiche.Transfers;
using Microsoft.AspNetCore.Http;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>The requests of a multipart upload, before its <see cref="UploadCompletion"/>.</summary>
internal sealed class MultipartOperations(
    UploadStore uploads,
    ObjectIndex index,
    ObjectWriter writer,
    ObjectOperations objects,
    PasticheParts pastiche
)
{
    public async Task CreateAsync(S3Request request)
    {
        var upload = new UploadRecord
        {
            Bucket = request.Bucket,
            AccessKey = request.Credential.Record.AccessKey,
            Object = ObjectHeaders.Read(request),
        };
        upload.Object.ModifiedUnixSeconds = index.NowUnixSeconds;
        var choice = ChecksumChoice.ForUpload(request.Headers);
        upload.ChecksumAlgorithm = choice?.Algorithm ?? "";
        upload.IsComposite = choice is { IsComposite: true };
        await writer.CheckAsync(request, upload.Object);
        await uploads.CreateAsync(upload);
        request.Response.Headers[ChecksumChoice.AlgorithmHeader] = choice?.Algorithm.ToUpperInvariant();
        request.Response.Headers[ChecksumChoice.TypeHeader] = choice?.Type;
        await WriteAsync(request.Response, Element("InitiateMultipartUploadResult", NamesOf(upload)));
    }

    public async Task PutPartAsync(S3Request request)
    {
        var upload = uploads.GetOwn(request);
        using var payload = new Payload(request) { Wanted = ChecksumChoice.Of(upload)?.Algorithm };
        async Task<ObjectRecord> ReceiveAsync(Action<ReadOnlyMemory<byte>> write)
        {
            await BlockPump.RunAsync(payload.ReadAsync, [.. payload.Consumers(hasSha256: false), write]);
            var part = new ObjectRecord();
            payload.Verify(part);
            return part;
        }
        var stored = await uploads.PutPartAsync(
            upload,
            NumberOf(request),
            payload.SizeBytes,
            ReceiveAsync,
            request.Aborted
        );
        request.Response.Headers.ETag = stored.Etag;
        ObjectHeaders.WriteChecksums(stored.Checksums, type: null, request.Response.Headers);
    }

    public async Task CopyPartAsync(S3Request request)
    {
        var upload = uploads.GetOwn(request);
        var source = await objects.FindSourceAsync(request);
        var (offset, length) = (string?)request.Headers["x-amz-copy-source-range"] is { } range
            ? Conditions.CopyRangeOf(range, source.SizeBytes)
            : (0, source.SizeBytes);
        async Task<ObjectRecord> ReceiveAsync(Action<ReadOnlyMemory<byte>> write)
        {
            using var md5 = new Digest(Digest.Md5);
            using var chosen = ChecksumChoice.Of(upload) is { } choice ? new Digest(choice.Algorithm) : null;
            await using var content = new BlockReader(
                pastiche.Reader.ReadAnywhereAsync(Checksum.Parse(source.Checksum), offset, length, request.Aborted)
            );
            await BlockPump.RunAsync(content.ReadAsync, [md5.Append, block => chosen?.Append(block), write]);
            var copy = new ObjectRecord
            {
                SizeBytes = length,
                Etag = Digest.EtagOf(md5.Value),
                IsCopy = true,
            };
            if (chosen is not null)
                copy.Checksums[upload.ChecksumAlgorithm] = Convert.ToBase64String(chosen.Value);
            return copy;
        }
        var part = await uploads.PutPartAsync(upload, NumberOf(request), length, ReceiveAsync, request.Aborted);
        await WriteAsync(
            request.Response,
            Element(
                "CopyPartResult",
                Time("LastModified", part.ModifiedUnixSeconds),
                Element("ETag", part.Etag),
                ChecksumChoice.ValuesOf(part.Checksums)
            )
        );
    }

    public async Task AbortAsync(S3Request request)
    {
        await uploads.DeleteAsync(UploadOf(request).Id);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public Task ListPartsAsync(S3Request request)
    {
        var (upload, after, count) = (
            UploadOf(request),
            request.Target.NumberOf("part-number-marker", 0),
            PageSizeOf(request, "max-parts")
        );
        var numbers = uploads.ListNumbers(upload).Where(number => number > after).ToList();
        var parts =
            from number in numbers.Take(count)
            let part = uploads.GetPart(upload, number)
            select Element(
                "Part",
                Element("PartNumber", number),
                Time("LastModified", part.ModifiedUnixSeconds),
                Element("ETag", part.Etag),
                Element("Size", part.SizeBytes),
                ChecksumChoice.ValuesOf(part.Checksums)
            );
        return WriteAsync(
            request.Response,
            Element(
                "ListPartsResult",
                NamesOf(upload),
                ChoiceOf(upload),
                StorageClass,
                Element("PartNumberMarker", after),
                Element("NextPartNumberMarker", numbers.Take(count).LastOrDefault()),
                Element("MaxParts", count),
                Element("IsTruncated", numbers.Count > count),
                parts
            )
        );
    }

    public async Task ListUploadsAsync(S3Request request)
    {
        await index.GetBucketAsync(request.Bucket, request.Aborted);
        var (query, count) = (request.Target, PageSizeOf(request, "max-uploads"));
        bool IsAfterMarker(UploadRecord upload) =>
            KeyOrder.Instance.Compare(upload.Object.Key, query["key-marker"]) is var order
            && (
                order > 0
                || (order == 0 && query["upload-id-marker"] is { } id && string.CompareOrdinal(upload.Id, id) > 0)
            );
        var found = uploads
            .List(request.Bucket)
            .Where(upload =>
                upload.Object.Key.StartsWith(query["prefix"] ?? "", StringComparison.Ordinal) && IsAfterMarker(upload)
            )
            .OrderBy(upload => upload.Object.Key, KeyOrder.Instance)
            .ThenBy(upload => upload.Id, StringComparer.Ordinal)
            .ToList();
        var last = found.Take(count).LastOrDefault();
        await WriteAsync(
            request.Response,
            Element(
                "ListMultipartUploadsResult",
                Element("Bucket", request.Bucket),
                Element("MaxUploads", count),
                Element("IsTruncated", found.Count > count),
                Optional("NextKeyMarker", last?.Object.Key),
                Optional("NextUploadIdMarker", last?.Id),
                found
                    .Take(count)
                    .Select(upload =>
                        Element(
                            "Upload",
                            NamesOf(upload).Skip(1),
                            ChoiceOf(upload),
                            Owner,
                            StorageClass,
                            Time("Initiated", upload.Object.ModifiedUnixSeconds)
                        )
                    )
            )
        );
    }

    private static List<XElement> NamesOf(UploadRecord upload) =>
        [Element("Bucket", upload.Bucket), Element("Key", upload.Object.Key), Element("UploadId", upload.Id)];

    private static List<XElement> ChoiceOf(UploadRecord upload) =>
        ChecksumChoice.Of(upload) is { } choice
            ? [Element("ChecksumAlgorithm", choice.Algorithm.ToUpperInvariant()), Element("ChecksumType", choice.Type)]
            : [];

    private static int PageSizeOf(S3Request request, string name) =>
        Math.Clamp(request.Target.NumberOf(name, S3Limits.PageSize), 1, S3Limits.PageSize);

    public static int NumberOf(S3Request request) =>
        request.Target.NumberOf("partNumber", 0) is >= 1 and <= S3Limits.MaxParts and var number
            ? number
            : throw S3Exception.Invalid($"partNumber must be from 1 to {S3Limits.MaxParts}.");

    private UploadRecord UploadOf(S3Request request) =>
        uploads.Get(request.Target["uploadId"]!, request.Bucket, request.Key);
}
