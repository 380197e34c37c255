using System.Collections.Concurrent;
using System.Globalization;
using System.Xml.Linq;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Crux.Pastiche.Transfers;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>Completes a multipart upload: it joins the parts into one file of pastiche. A repeated request gets the same answer.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class UploadCompletion(
    UploadStore uploads,
    ObjectIndex index,
    ObjectWriter writer,
    PasticheParts pastiche
)
{
    /// <summary>By upload id. The limit on requests at once bounds it.</summary>
    private readonly ConcurrentDictionary<string, Task> _running = new(StringComparer.Ordinal);

    public async Task CompleteAsync(S3Request request)
    {
        var listed = Children(await ReadAsync(request, hasChecksums: false), "Part").ToList();
        if (listed.Count is 0 or > S3Limits.MaxParts)
            throw S3Exception.MalformedXml();
        await WriteWhenDoneAsync(request.Response, CompleteOnceAsync(request, listed), pastiche.Network.Time);
    }

    private static string? EtagIn(XElement entry) => TextOf(entry, "ETag")?.Trim().Trim('"');

    /// <summary>The ETag of an object of these parts; null if one has no valid ETag.</summary>
    private static string? EtagOf(List<XElement> listed)
    {
        var etags = listed.ConvertAll(entry => EtagIn(entry) ?? "");
        return etags.TrueForAll(etag => etag.Length % 2 == 0 && etag.All(char.IsAsciiHexDigit))
            ? Digest.EtagOf(Digest.Of(Digest.Md5, etags.Select(Convert.FromHexString)), $"-{etags.Count}")
            : null;
    }

    /// <summary>An upload that was started without an algorithm may still end with a checksum.</summary>
    private static ChecksumChoice? ChoiceOf(S3Request request, UploadRecord upload, string? composite)
    {
        var claimed = Digest.Algorithms.Where(name => request.Headers.ContainsKey(Digest.HeaderPrefix + name)).ToList();
        var choice = ChecksumChoice.Of(upload);
        if (choice is null && claimed is [var algorithm, ..])
            return new ChecksumChoice(
                algorithm,
                IsComposite: composite is not null && Matches(request, algorithm, composite)
            );
        var type = $"{request.Headers[ChecksumChoice.TypeHeader]}".ToUpperInvariant();
        if (
            choice is not null
            && (claimed.Exists(name => name != choice.Algorithm) || (type.Length > 0 && type != choice.Type))
        )
            throw ChecksumChoice.Refused(
                $"The upload was started with a {choice.Type} checksum in {choice.Algorithm.ToUpperInvariant()}."
            );
        return choice;
    }

    /// <summary>Clients send a composite checksum with or without its number of parts.</summary>
    private static bool Matches(S3Request request, string algorithm, string value) =>
        (string?)request.Headers[Digest.HeaderPrefix + algorithm] is not { } claimed
        || claimed == value
        || claimed == RequestTarget.Split(value, '-').Before;

    /// <summary>The checksum of the parts' checksums; null if a part has none.</summary>
    private static string? CompositeOf(S3Request request, UploadRecord upload, List<ObjectRecord> parts)
    {
        var algorithm = ChecksumChoice.Of(upload)?.Algorithm
            ?? Array.Find(Digest.Algorithms, name => request.Headers.ContainsKey(Digest.HeaderPrefix + name));
        if (algorithm is null || !parts.TrueForAll(part => part.Checksums.ContainsKey(algorithm)))
            return null;
        var value = Digest.Of(algorithm, parts.Select(part => Convert.FromBase64String(part.Checksums[algorithm])));
        return $"{Convert.ToBase64String(value)}-{parts.Count}";
    }

    private async Task<XElement> CompleteOnceAsync(S3Request request, List<XElement> listed)
    {
        var id = request.Target["uploadId"]!;
        using var turn = await TakeTurnAsync(id, request.Aborted);
        // The index is asked first: the upload's folder outlives the commit if the endpoint stops between the two.
        var record = await index.FindAsync(request.Bucket, request.Key, request.Aborted);
        if (record is null || !PartLayoutCodec.IsFrom(record, id) || record.Etag != EtagOf(listed))
            record = await JoinAsync(request, uploads.GetOwn(request), listed);
        await uploads.DeleteAsync(id);
        return Element(
            "CompleteMultipartUploadResult",
            Element("Location", $"{request.Http.Request.Scheme}://{request.Headers.Host}{request.Target.RawPath}"),
            Element("Bucket", request.Bucket),
            Element("Key", request.Key),
            Element("ETag", record.Etag),
            ChecksumChoice.Describe(record)
        );
    }

    // A client that has lost patience repeats its request while the first still runs.
    private async Task<Lease> TakeTurnAsync(string id, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (_running.GetOrAdd(id, done.Task) is var earlier && earlier != done.Task)
            await earlier.WaitAsync(cancellationToken);
        return new Lease(() =>
        {
            _running.TryRemove(id, out _);
            done.SetResult();
        });
    }

    private async Task<ObjectRecord> JoinAsync(S3Request request, UploadRecord upload, List<XElement> listed)
    {
        var numbered = await Disk.RunAsync(() => FindParts(upload, listed));
        var parts = numbered.ConvertAll(it => it.Part);
        var record = upload.Object;
        record.SizeBytes = parts.Sum(part => part.SizeBytes);
        if (record.SizeBytes > PasticheLimits.MaxFileBytes)
            throw S3Exception.TooLarge();
        if ((string?)request.Headers["x-amz-mp-object-size"] is { } size && size != $"{record.SizeBytes}")
            throw new S3Exception(400, "InvalidRequest", "The parts don't add up to x-amz-mp-object-size.");
        var composite = CompositeOf(request, upload, parts);
        var choice = ChoiceOf(request, upload, composite);
        record.Etag = EtagOf(listed)!;
        record.Parts = PartLayoutCodec.Write(upload.Id, parts, choice?.Algorithm);
        await writer.CheckAsync(request, record);

        using var digest = choice is { IsComposite: false } ? new Digest(choice.Algorithm) : null;
        using var content = await writer.OpenAsync(record, record.SizeBytes, request.Aborted);
        await using (var blocks = new BlockReader(uploads.Read(upload, numbered).ToAsyncEnumerable()))
            await content.ReceiveAsync(blocks.ReadAsync, digest is null ? [] : [digest.Append], request.Aborted);
        if (choice is not null)
        {
            var value = digest is null ? composite : Convert.ToBase64String(digest.Value);
            if (value is null || !Matches(request, choice.Algorithm, value))
                throw Digest.Mismatch(choice.Algorithm);
            record.Checksums[choice.Algorithm] = value;
        }
        await writer.StoreAsync(request, record, content, mayPublish: !parts.Exists(part => part.IsCopy));
        return record;
    }

    private List<(int Number, ObjectRecord Part)> FindParts(UploadRecord upload, List<XElement> listed)
    {
        var parts = listed.ConvertAll(entry => FindPart(upload, entry));
        if (parts.Zip(parts.Skip(1)).Any(pair => pair.First.Number >= pair.Second.Number))
            throw new S3Exception(400, "InvalidPartOrder", "The parts must be listed in ascending order.");
        if (parts.SkipLast(1).Any(it => it.Part.SizeBytes < S3Limits.MinPartBytes))
            throw new S3Exception(
                400,
                "EntityTooSmall",
                $"Every part but the last needs at least {S3Limits.MinPartBytes >> 20} MiB."
            );
        return parts;
    }

    private (int Number, ObjectRecord Part) FindPart(UploadRecord upload, XElement entry)
    {
        if (!int.TryParse(TextOf(entry, "PartNumber"), CultureInfo.InvariantCulture, out var number))
            throw S3Exception.MalformedXml();
        var part = uploads.GetPart(upload, number);
        bool HasChecksum(string name) =>
            TextOf(entry, ChecksumChoice.ElementOf(name)) is not { Length: > 0 } claimed
            || claimed == part.Checksums.GetValueOrDefault(name);
        var matches = EtagIn(entry) == part.Etag.Trim('"') && Digest.Algorithms.All(HasChecksum);
        return matches ? (number, part) : throw UploadStore.InvalidPart(number);
    }
}
