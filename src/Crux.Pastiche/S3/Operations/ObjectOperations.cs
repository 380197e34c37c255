using System.Xml.Linq;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Microsoft.AspNetCore.Http;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>The requests about one object.</summary>
internal sealed class ObjectOperations(ObjectIndex index, ObjectWriter writer, PasticheParts pastiche)
{
    public const string CopySource = "x-amz-copy-source";

    public async Task PutAsync(S3Request request)
    {
        using var payload = new Payload(request);
        var (record, sizeBytes) = (ObjectHeaders.Read(request), payload.SizeBytes);
        await writer.CheckAsync(request, record);
        using var content = pastiche.Intake.NewFile();
        await content.OpenAsync(sizeBytes, request.Aborted);
        await content.ReceiveAsync(payload.ReadAsync, payload.Consumers(hasSha256: true), request.Aborted);
        payload.Verify(record, content.Sum);
        await writer.StoreAsync(request, record, content, mayPublish: true);
        ObjectHeaders.WriteChecksums(record, request.Response.Headers);
    }

    /// <summary>Answers GET and HEAD.</summary>
    public async Task GetAsync(S3Request request)
    {
        var (record, response) = (await index.GetAsync(request.Bucket, request.Key, request.Aborted), request.Response);
        (response.Headers.ETag, response.Headers.LastModified) = (record.Etag, DateTimeOffset.FromUnixTimeSeconds(record.ModifiedUnixSeconds).ToString("R"));
        if (!Conditions.AllowRead(request.Headers, record))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        var range = Conditions.AllowRange(request.Headers, record) ? Conditions.RangeOf(request.Headers.Range, record.SizeBytes) : null;
        var (offset, length) = range ?? (0, record.SizeBytes);
        ObjectHeaders.Write(record, request.Target, response.Headers);
        response.ContentLength = length;
        if (range is not null)
            (response.StatusCode, response.Headers.ContentRange) = (StatusCodes.Status206PartialContent, $"bytes {offset}-{offset + length - 1}/{record.SizeBytes}");
        else if (request.Headers["x-amz-checksum-mode"] == "ENABLED")
            ObjectHeaders.WriteChecksums(record, response.Headers);
        if (HttpMethods.IsHead(request.Http.Request.Method))
            return;
        await foreach (var block in pastiche.Reader.ReadAsync(Checksum.Parse(record.Checksum), offset, length, request.Aborted))
            await response.Body.WriteAsync(block, request.Aborted);
    }

    /// <summary>No object has tags, but awscli asks for them before it copies a large one.</summary>
    public async Task GetTagsAsync(S3Request request)
    {
        await index.GetAsync(request.Bucket, request.Key, request.Aborted);
        await WriteAsync(request.Response, Element("Tagging", Element("TagSet")));
    }

    public async Task DeleteAsync(S3Request request)
    {
        await index.ChangeAsync(request.Bucket, [request.Key], record: null, existing => Conditions.DemandForWrite(request.Headers, existing), request.Aborted);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task CopyAsync(S3Request request)
    {
        var record = new ObjectRecord(await FindSourceAsync(request)) { Key = request.Key };
        var directive = (string?)request.Headers["x-amz-metadata-directive"] ?? "COPY";
        if (directive != "COPY")
        {
            record.Headers.Clear();
            record.Headers.Add(directive == "REPLACE" ? ObjectHeaders.Read(request).Headers : throw S3Exception.Invalid("x-amz-metadata-directive must be COPY or REPLACE."));
        }
        await writer.CheckAsync(request, record);
        await WriteWhenDoneAsync(request.Response, LinkAsync(request, record), pastiche.Network.Time);
    }

    /// <summary>The object that a request copies from, if the request's conditions on it hold.</summary>
    public async Task<ObjectRecord> FindSourceAsync(S3Request request)
    {
        var text = $"{request.Headers[CopySource]}";
        var source = RequestTarget.Parse("/" + (text.StartsWith("%2F", StringComparison.OrdinalIgnoreCase) ? text[3..] : text.TrimStart('/')));
        if (source.Query.Count > 0)
            throw S3Exception.Unsupported("versions of objects");
        var record = await index.GetAsync(source.Bucket, source.Key, request.Aborted);
        return Conditions.AllowRead(request.Headers, record, CopySource + "-") ? record : throw S3Exception.PreconditionFailed();
    }

    private async Task<XElement> LinkAsync(S3Request request, ObjectRecord record)
    {
        var sum = Checksum.Parse(record.Checksum);
        using var use = pastiche.Store.Use(sum);
        await pastiche.Reader.FindAsync(sum, request.Aborted);
        await writer.LinkAsync(request, record);
        return Element("CopyObjectResult", Time("LastModified", record.ModifiedUnixSeconds), Element("ETag", record.Etag));
    }
}
