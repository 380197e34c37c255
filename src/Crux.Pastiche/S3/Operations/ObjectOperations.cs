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

/// <summary>The requests about one object.</summary>
internal sealed class ObjectOperations(ObjectIndex index, ObjectWriter writer, PasticheParts pastiche)
{
    public const string CopySource = "x-amz-copy-source";

    /// <summary>The version id of every object, as in a bucket of S3 that never had versioning.</summary>
    public const string NullVersion = "null";

    public async Task PutAsync(S3Request request)
    {
        using var payload = new Payload(request);
        var (record, sizeBytes) = (ObjectHeaders.Read(request), payload.SizeBytesIfKnown);
        await writer.CheckAsync(request, record);
        using var content = await writer.OpenAsync(record, sizeBytes, request.Aborted);
        await content.ReceiveAsync(payload.ReadAsync, payload.Consumers(hasSha256: true), request.Aborted);
        payload.Verify(record, content.Sum);
        await writer.StoreAsync(request, record, content, mayPublish: true);
        request.Response.Headers.ETag = record.Etag;
        ObjectHeaders.WriteChecksums(record.Checksums, ChecksumChoice.TypeOf(record), request.Response.Headers);
    }

    /// <summary>Answers GET and HEAD.</summary>
    public async Task GetAsync(S3Request request)
    {
        var (record, response) = (await index.GetAsync(request.Bucket, request.Key, request.Aborted), request.Response);
        (response.Headers.ETag, response.Headers.LastModified) = (
            record.Etag,
            DateTimeOffset.FromUnixTimeSeconds(record.ModifiedUnixSeconds).ToString("R")
        );
        if (!Conditions.AllowRead(request.Headers, record))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        var part = FindPart(request, record);
        var range =
            part is not null ? (part.Offset, part.SizeBytes)
            : Conditions.AllowRange(request.Headers, record)
                ? Conditions.RangeOf(request.Headers.Range, record.SizeBytes)
            : null;
        var (offset, length) = range ?? (0, record.SizeBytes);
        ObjectHeaders.Write(record, request.Target, response.Headers);
        response.ContentLength = length;
        // Content-Range can't describe an empty part.
        if (range is not null && length > 0)
            (response.StatusCode, response.Headers.ContentRange) = (
                StatusCodes.Status206PartialContent,
                $"bytes {offset}-{offset + length - 1}/{record.SizeBytes}"
            );
        if ((range is null || part is not null) && request.Headers["x-amz-checksum-mode"] == "ENABLED")
            ObjectHeaders.WriteChecksums(
                part?.Checksums ?? record.Checksums,
                ChecksumChoice.TypeOf(record),
                response.Headers
            );
        if (HttpMethods.IsHead(request.Http.Request.Method))
            return;
        await foreach (
            var block in pastiche.Reader.ReadAnywhereAsync(
                Checksum.Parse(record.Checksum),
                offset,
                length,
                request.Aborted
            )
        )
            await response.Body.WriteAsync(block, request.Aborted);
    }

    public async Task DeleteAsync(S3Request request)
    {
        ObjectRecord? Delete(ObjectRecord? existing)
        {
            Conditions.DemandForWrite(request.Headers, existing);
            return null;
        }
        await index.ChangeAsync(request.Bucket, [request.Key], Delete, request.Aborted);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task CopyAsync(S3Request request)
    {
        var record = new ObjectRecord(await FindSourceAsync(request)) { Key = request.Key };
        var algorithm = ChecksumChoice.AlgorithmOf(request.Headers);
        var replacesHeaders = Replaces(request, "x-amz-metadata-directive");
        var replacesTags = Replaces(request, "x-amz-tagging-directive");
        var changesSomething =
            replacesHeaders
            || replacesTags
            || algorithm is not null
            || request.Headers.ContainsKey("x-amz-storage-class");
        if (
            !changesSomething
            && SourceOf(request) is var source
            && source.Bucket == request.Bucket
            && source.Key == request.Key
        )
            throw new S3Exception(
                400,
                "InvalidRequest",
                "A copy of an object to itself must replace its metadata, its tags or its checksum."
            );
        if (replacesHeaders)
        {
            record.Headers.Clear();
            record.Headers.Add(ObjectHeaders.Read(request).Headers);
        }
        if (replacesTags)
        {
            record.Tags.Clear();
            record.Tags.Add(Tags.Parse($"{request.Headers[Tags.Header]}"));
        }
        await writer.CheckAsync(request, record);
        await WriteWhenDoneAsync(request.Response, LinkAsync(request, record, algorithm), pastiche.Network.Time);
    }

    /// <summary>The object that a request copies from, if the request's conditions on it hold.</summary>
    public async Task<ObjectRecord> FindSourceAsync(S3Request request)
    {
        var source = SourceOf(request);
        if (source.Query.Any(parameter => parameter is not { Key: "versionId", Value: NullVersion }))
            throw S3Exception.NoSuchVersion();
        var record = await index.GetAsync(source.Bucket, source.Key, request.Aborted);
        return Conditions.AllowRead(request.Headers, record, CopySource + "-")
            ? record
            : throw S3Exception.PreconditionFailed();
    }

    private static RequestTarget SourceOf(S3Request request)
    {
        var text = $"{request.Headers[CopySource]}";
        return RequestTarget.Parse(
            "/" + (text.StartsWith("%2F", StringComparison.OrdinalIgnoreCase) ? text[3..] : text.TrimStart('/'))
        );
    }

    private static bool Replaces(S3Request request, string header) =>
        (string?)request.Headers[header] switch
        {
            null or "COPY" => false,
            "REPLACE" => true,
            _ => throw S3Exception.Invalid($"{header} must be COPY or REPLACE."),
        };

    /// <summary>The part that a read asks for, if any. It also answers with the number of parts. An object without parts is its own part 1.</summary>
    private static ObjectPart? FindPart(S3Request request, ObjectRecord record)
    {
        if (request.Target["partNumber"] is null)
            return null;
        if (request.Headers.Range.Count > 0)
            throw new S3Exception(400, "InvalidRequest", "A request can have Range or partNumber, but not both.");
        var number = MultipartOperations.NumberOf(request);
        var parts = PartLayoutCodec.Read(record);
        if (parts is not null)
            request.Response.Headers["x-amz-mp-parts-count"] = $"{parts.Count}";
        parts ??= [new ObjectPart(1, 0, record.SizeBytes, record.Checksums)];
        return number <= parts.Count
            ? parts[number - 1]
            : throw new S3Exception(400, "InvalidPart", $"The object's last part is {parts.Count}.");
    }

    private async Task<XElement> LinkAsync(S3Request request, ObjectRecord record, string? algorithm)
    {
        var sum = Checksum.Parse(record.Checksum);
        using var use = pastiche.Store.Use(sum);
        var isHere = await pastiche.Reader.TryFetchAsync(sum, request.Aborted);
        if (algorithm is not null)
            await ReplaceChecksumAsync(record, algorithm, request.Aborted);
        await (isHere ? writer.LinkAsync(request, record) : StoreElsewhereAsync(request, record));
        return Element(
            "CopyObjectResult",
            Time("LastModified", record.ModifiedUnixSeconds),
            Element("ETag", record.Etag),
            ChecksumChoice.Describe(record)
        );
    }

    // Passing the content through again makes its holders confirm it, so that it is not collected with its source meanwhile.
    private async Task StoreElsewhereAsync(S3Request request, ObjectRecord record)
    {
        using var sink = await pastiche.Intake.OpenAsync(record.SizeBytes, request.Aborted);
        await using (var content = ContentOf(record, request.Aborted))
            await sink.ReceiveAsync(content.ReadAsync, [], request.Aborted);
        if (sink.Sum != Checksum.Parse(record.Checksum))
            throw new IOException("Another node sent damaged content. Try again.");
        await writer.StoreAsync(request, record, sink, mayPublish: false);
    }

    private async Task ReplaceChecksumAsync(ObjectRecord record, string algorithm, CancellationToken cancellationToken)
    {
        using var digest = new Digest(algorithm);
        await using var content = ContentOf(record, cancellationToken);
        await BlockPump.RunAsync(content.ReadAsync, [digest.Append]);
        record.Checksums.Clear();
        record.Checksums[algorithm] = Convert.ToBase64String(digest.Value);
        record.Parts?.Checksums = Google.Protobuf.ByteString.Empty;
    }

    private BlockReader ContentOf(ObjectRecord record, CancellationToken cancellationToken) =>
        new(pastiche.Reader.ReadAnywhereAsync(Checksum.Parse(record.Checksum), 0, record.SizeBytes, cancellationToken));
}
