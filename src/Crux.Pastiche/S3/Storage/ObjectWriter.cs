using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Files;
using Crux.Machines.Flock.Keys;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.Transfers;

namespace Crux.Pastiche.S3.Storage;

/// <summary>
/// Turns verified content into an object: it copies it to three nodes, and then writes the index.
/// If the metadata asks for it, that write also publishes the content.
/// </summary>
/// <remarks>Thread-safe. One upload is packed at a time, because it is unpacked on this node's disk.</remarks>
internal sealed class ObjectWriter(
    ObjectIndex index,
    PasticheParts pastiche,
    IArtifactPublisher? publisher,
    string scratch
) : IDisposable
{
    private const int MaxNameBytes = 255;
    private const string WarningHeader = "x-crux-warning";

    private readonly SemaphoreSlim _publishing = new(1);

    /// <summary>Refuses what can be refused before the content is sent.</summary>
    public Task CheckAsync(S3Request request, ObjectRecord record) =>
        InstanceOf(record) is not null && publisher is null
            ? throw S3Exception.Unsupported("publishing")
            : index.CheckAsync(request.Bucket, record, ConditionsOf(request), request.Aborted);

    /// <summary>Where an object's content goes. What is to be published must be on this node, which unpacks it.</summary>
    public async Task<IFileSink> OpenAsync(ObjectRecord record, long? sizeBytes, CancellationToken cancellationToken) =>
        InstanceOf(record) is null
            ? await pastiche.Intake.OpenAsync(sizeBytes, cancellationToken)
            : await pastiche.Intake.OpenHereAsync(sizeBytes, cancellationToken);

    /// <param name="mayPublish">False for content that was copied from other objects. Any member can rewrite the index, so a key must not sign what the index names.</param>
    public async Task StoreAsync(S3Request request, ObjectRecord record, IFileSink content, bool mayPublish)
    {
        try
        {
            var publication =
                mayPublish && InstanceOf(record) is { } instance
                    ? await PrepareAsync(request, record, instance, ((LocalSink)content).TemporaryPath)
                    : null;
            using var use = publication is null ? null : pastiche.Store.Use(publication.Archive);
            record.Checksum = content.Sum.ToString();
            await CommitAsync(
                request,
                record,
                content.StoreAsync(FileMarks.None, started: null, request.Aborted),
                publication
            );
        }
        catch (InvalidDataException problem)
        {
            throw S3Exception.Invalid(
                $"{problem.Message} Nothing was stored. Here --as, --exec and --function are the metadata crux-instance, crux-exec and crux-function."
            );
        }
    }

    /// <summary>Makes an object of a file that this node holds and uses.</summary>
    public Task LinkAsync(S3Request request, ObjectRecord record) =>
        CommitAsync(
            request,
            record,
            pastiche.Intake.ReplicateAsync(
                Checksum.Parse(record.Checksum),
                FileMarks.None,
                started: null,
                request.Aborted
            ),
            publication: null
        );

    /// <summary>Removes the temporary files of a publication, also those that a crash has left.</summary>
    public void ClearScratch()
    {
        if (Directory.Exists(scratch))
            Directory.Delete(scratch, recursive: true);
    }

    public void Dispose() => _publishing.Dispose();

    private static string? MetadataOf(ObjectRecord record, string name) =>
        record.Headers.TryGetValue(ObjectHeaders.MetadataPrefix + name, out var value)
            ? Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(value))
            : null;

    private static InstanceName? InstanceOf(ObjectRecord record) =>
        MetadataOf(record, "crux-instance") is not { } text ? null
        : InstanceName.TryParse(text, out var instance, out var problem) ? instance
        : throw S3Exception.Invalid($"The metadata crux-instance is wrong: {problem}");

    private static Action<ObjectRecord?>? ConditionsOf(S3Request request) =>
        request.Headers.IfMatch.Count + request.Headers.IfNoneMatch.Count > 0
            ? existing => Conditions.DemandForWrite(request.Headers, existing)
            : null;

    private static ObjectRecord Replace(S3Request request, ObjectRecord? existing, ObjectRecord record)
    {
        Conditions.DemandForWrite(request.Headers, existing);
        return record;
    }

    private async Task CommitAsync(
        S3Request request,
        ObjectRecord record,
        Task<PutReply> copying,
        Publication? publication
    )
    {
        try
        {
            await copying;
            record.ModifiedUnixSeconds = index.NowUnixSeconds;
            await index.ChangeAsync(
                request.Bucket,
                [record.Key],
                existing => Replace(request, existing, record),
                request.Aborted,
                publication
            );
        }
        catch
        {
            // This is safe even if the write has happened: a released file stays while a record names it.
            await Task.WhenAll(
                pastiche.Intake.TryReleaseAsync(Checksum.Parse(record.Checksum)),
                publication is null ? Task.CompletedTask : pastiche.Intake.TryReleaseAsync(publication.Archive)
            );
            throw;
        }
        // The object exists now, so nothing below may fail the request.
        if ((await copying).Warning is { Length: > 0 } warning)
            Warn(request, record, warning);
        if (publication is not null)
            await publication.FinishAsync(request.Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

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

    private async Task<Publication> PrepareAsync(
        S3Request request,
        ObjectRecord record,
        InstanceName instance,
        string contentPath
    )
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
            var path = File.CreateSymbolicLink(
                Path.Join(Disk.MakeDirectory(Path.Join(scratch, "upload")), name),
                Path.GetFullPath(contentPath)
            ).FullName;
            var (exec, function) = (MetadataOf(record, "crux-exec"), MetadataOf(record, "crux-function"));
            return await publisher!.PrepareAsync(
                new UploadedArtifact(
                    path,
                    scratch,
                    instance,
                    exec,
                    function,
                    signer,
                    request.Credential.Record.Delegation.Memory
                ),
                request.Aborted
            );
        }
        finally
        {
            await Disk.RunAsync(ClearScratch);
        }
    }
}
