using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Documents;
using Crux.Intent.Muster;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3;
using Crux.Placement.Muster.Programs;
using Crux.Plumbing.Archives;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Muster;

/// <summary>Does for an S3 upload what <c>crux publish</c> does, so the same files get the same checksum either way.</summary>
internal sealed class UploadPublisher(
    MusterStore store,
    RecordRemoval removal,
    PasticheSystem pastiche,
    NodeContext node
)
{
    /// <summary>An upload may unpack to this share of the free space. The tree, its archive and the cache's copy each take as much.</summary>
    private const int FreeSpaceShare = 4;

    public Task<Publication> PrepareAsync(UploadedArtifact upload, CancellationToken cancellationToken) =>
        RefuseAsInvalidAsync(async () =>
        {
            await using var archive = File.Create(Path.Join(upload.Scratch, "archive"), PasticheLimits.ChunkBytes);
            var record = await PackAsync(upload, archive, cancellationToken);
            record.Delegation = ByteString.CopyFrom(upload.Delegation.Span);
            await store.DemandPlaceAsync(record, cancellationToken);
            archive.Position = 0;
            var sum = await pastiche.PutAsync(archive, cancellationToken);
            var signed = SignedDocument.Sign(
                upload.SigningKey,
                MusterRules.Kind,
                node.Facts.FlockId,
                record.ToByteArray()
            );
            await store.CheckAsync(signed, cancellationToken);
            return new Publication(
                sum,
                token => RefuseAsInvalidAsync(() => store.PlanAsync(record, signed, token)),
                token => removal.TrimAfterAsync(record, token)
            );
        });

    private static async Task<T> RefuseAsInvalidAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception problem) when (problem is EntryPointException or RpcException and not GroupInfoException)
        {
            throw new InvalidDataException((problem as RpcException)?.Status.Detail ?? problem.Message, problem);
        }
    }

    private async Task<MusterRecord> PackAsync(
        UploadedArtifact upload,
        FileStream archive,
        CancellationToken cancellationToken
    )
    {
        var limits = ArchiveLimits.Default with
        {
            MaxBytes = Math.Min(
                ArchiveLimits.Default.MaxBytes,
                new DriveInfo(upload.Scratch).AvailableFreeSpace / FreeSpaceShare
            ),
        };
        using var tree = await Task.Factory.StartNew(
            () => ArtifactTree.Open(upload.Path, limits, cancellationToken, upload.Scratch),
            cancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        var filename = Path.GetFileName(upload.Path);
        var entryPoint = new EntryPointFinder(tree, filename).Find(upload.Instance, upload.Exec, upload.Function);
        await ArtifactArchive.PackAsync(tree.Entries, archive, cancellationToken);
        archive.Position = 0;
        return entryPoint.ToRecord(
            node.Facts.Group,
            upload.Instance,
            filename,
            Checksum.FromHash(await SHA256.HashDataAsync(archive, cancellationToken)),
            archive.Length
        );
    }
}
