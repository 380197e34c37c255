using System.Security.Cryptography;
using System.Text;
using Crux.Machines.Flock.Keys;
using Crux.Pastiche.Cache;
using Crux.Pastiche.S3.Protocol;

namespace Crux.Pastiche.S3.Storage;

/// <summary>Turns verified content into an object: it publishes the content if the metadata asks for that, copies it to three nodes, and then writes the index.</summary>
/// <remarks>Thread-safe. One upload is published at a time, because it is unpacked on this node's disk.</remarks>
internal sealed class ObjectWriter(ObjectIndex index, PasticheParts pastiche, IArtifactPublisher? publisher, string scratch) : IDisposable
{
    private const int MaxNameBytes = 255;
    private const string WarningHeader = "x-crux-warning";

    private readonly SemaphoreSlim _publishing = new(1);

    /// <summary>Refuses what can be refused before the content is sent.</summary>
    public Task CheckAsync(S3Request request, ObjectRecord record) => InstanceOf(record) is not null && publisher is null
        ? throw S3Exception.Unsupported("publishing")
        : index.CheckAsync(request.Bucket, record, existing => Conditions.DemandForWrite(request.Headers, existing), request.Aborted);

    /// <param name="mayPublish">False for content that was copied from other objects. Any member can rewrite the index, so a key must not sign what the index names.</param>
    public async Task StoreAsync(S3Request request, ObjectRecord record, IncomingFile content, bool mayPublish)
    {
        if (mayPublish && InstanceOf(record) is { } instance)
            await PublishAsync(request, record, instance, content.TemporaryPath);
        await content.CommitAsync();
        record.Checksum = content.Sum.ToString();
        await LinkAsync(request, record);
    }

    /// <summary>Makes an object of a file that this node holds and uses.</summary>
    public async Task LinkAsync(S3Request request, ObjectRecord record)
    {
        var sum = Checksum.Parse(record.Checksum);
        try
        {
            var copies = await pastiche.Intake.ReplicateAsync(sum, FileMarks.None, started: null, request.Aborted);
            record.ModifiedUnixSeconds = index.NowUnixSeconds;
            await index.ChangeAsync(request.Bucket, [record.Key], record, existing => Conditions.DemandForWrite(request.Headers, existing), request.Aborted);
            if (pastiche.Promise.Judge(copies) is { } warning)
                Warn(request, record, warning);
        }
        catch
        {
            await pastiche.Intake.TryReleaseAsync(sum);
            throw;
        }
    }

    /// <summary>Removes the temporary files of a publication, also those that a crash has left.</summary>
    public void ClearScratch()
    {
        if (Directory.Exists(scratch))
            Directory.Delete(scratch, recursive: true);
    }

    public void Dispose() => _publishing.Dispose();

    private static string? MetadataOf(ObjectRecord record, string name) =>
        record.Headers.TryGetValue(ObjectHeaders.MetadataPrefix + name, out var value) ? Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(value)) : null;

    private static InstanceName? InstanceOf(ObjectRecord record) => MetadataOf(record, "crux-instance") is not { } text ? null
        : InstanceName.TryParse(text, out var instance, out var problem) ? instance : throw S3Exception.Invalid($"The metadata crux-instance is wrong: {problem}");

    // S3 has no warnings, and few clients show a header. So the log has it too.
    private void Warn(S3Request request, ObjectRecord record, string warning)
    {
        pastiche.Reporter.S3FewCopies(request.Bucket, record.Checksum, warning);
        try
        {
            request.Response.Headers[WarningHeader] = warning;
        }
        catch (InvalidOperationException)
        {
            // A long copy or completion has sent its headers already, to keep the connection open.
        }
    }

    private async Task PublishAsync(S3Request request, ObjectRecord record, InstanceName instance, string contentPath)
    {
        var name = Path.GetFileName(record.Key);
        if (name is "" or "." or ".." || name.Any(char.IsControl) || Encoding.UTF8.GetByteCount(name) > MaxNameBytes)
            throw S3Exception.Invalid("The key of an object with crux-instance must end in a file name.");
        using var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(request.Credential.Secret.SigningKey.Span, out _);
        using var signer = new P256NodeSigner(key);
        await _publishing.WaitAsync(request.Aborted);
        using var turn = new Lease(() => _publishing.Release());
        try
        {
            var path = File.CreateSymbolicLink(Path.Join(Disk.MakeDirectory(Path.Join(scratch, "upload")), name), Path.GetFullPath(contentPath)).FullName;
            var (exec, function) = (MetadataOf(record, "crux-exec"), MetadataOf(record, "crux-function"));
            await publisher!.PublishAsync(new UploadedArtifact(path, scratch, instance, exec, function, signer, request.Credential.Record.Delegation.Memory), request.Aborted);
        }
        catch (InvalidDataException problem)
        {
            throw S3Exception.Invalid($"{problem.Message} Nothing was stored. Here --as, --exec and --function are the metadata crux-instance, crux-exec and crux-function.");
        }
        finally
        {
            await Disk.RunAsync(ClearScratch);
        }
    }
}
