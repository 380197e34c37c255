using Crux.Documents;
using Crux.Intent.Muster;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Pastiche;
using Crux.Placement.Muster;
using Crux.Placement.Muster.Programs;
using Crux.Plumbing.Archives;
using Google.Protobuf;

namespace Crux.Operations.Files;

/// <summary>Publishes a program: packs it, puts the archive into pastiche, and signs its muster record.</summary>
/// <remarks>It can outlast <see cref="NodeConnection.Deadline"/>, so later calls on the connection need a deadline of their own.</remarks>
public static class Publisher
{
    /// <summary>Publishes <paramref name="path"/>, or confirms that the same program has this name already. Progress goes to stderr.</summary>
    /// <exception cref="Failure">It can't be published; the message says what to do.</exception>
    public static async Task<MusterRecord> PublishAsync(
        Session session,
        NodeConnection node,
        string keyPath,
        string path,
        InstanceName instance,
        string? exec,
        string? function,
        CancellationToken cancellationToken
    ) =>
        (
            await RunAsync(
                session,
                node,
                keyPath,
                path,
                instance,
                exec,
                function,
                arch: null,
                extras: null,
                cancellationToken
            )
        ).Record;

    /// <summary>The same as <see cref="PublishAsync"/>, with what happened.</summary>
    /// <param name="extras">Further fields for the record.</param>
    public static async Task<Publication> RunAsync(
        Session session,
        NodeConnection node,
        string keyPath,
        string path,
        InstanceName instance,
        string? exec,
        string? function,
        string? arch,
        MusterRecord? extras,
        CancellationToken cancellationToken
    )
    {
        var isImage = LocalImage.Is(path);
        if (isImage ? (exec ?? function) is not null : arch is not null)
            throw new Failure(
                ExitCode.Usage,
                isImage
                    ? "An image names its own program. For another one, use 'image' and 'exec' in the list."
                    : "--arch is only for a container image."
            );
        if (!isImage && !Path.Exists(path))
            throw new Failure(
                ExitCode.Refused,
                $"There is nothing at {path}. Name a program, its directory or its tar(.gz) archive, or an image in a registry as docker://NAME."
            );
        using var key = OperatorOrders.Read(keyPath);
        var flock = (await node.GetAuthorityAsync(cancellationToken)).Reply;
        var horde = node.Horde.Length > 0 ? node.Horde : flock.Flock;
        if (!node.Hordes.Grants.Contains(OperatorRoster.KeyOf(key.PublicKey).ToString()))
            DemandRole(flock, key, keyPath);
        var existing = (
            await MusterLookup.ListAsync(
                node,
                new ListMusterRequest { Instance = instance.ToString() },
                cancellationToken
            )
        )
            .FirstOrDefault()
            .Record;

        using var build = exec is null ? await ProjectBuild.TryRunAsync(path, session.Caller, cancellationToken) : null;
        using var progress = session.StartProgress();
        using var image = isImage ? new LocalImage() : null;
        var (entryPoint, packed) = image is null
            ? await PackAsync(build?.Folder ?? path, keyPath, instance, exec, function, progress, cancellationToken)
            : default;
        using var upload = packed;
        var filename = Path.GetFileName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        var record = image is null
            ? entryPoint.ToRecord(horde, instance, filename, upload.Checksum, upload.SizeBytes)
            : new MusterRecord(await LoadAsync(image, path, arch, progress, cancellationToken))
            {
                Horde = horde,
                Api = instance.Api,
                Instance = instance.ToString(),
                Filename = filename,
                PublishedUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            };
        record.MergeFrom(extras);
        if (existing is not null && MusterRules.FindConflict(existing, record) is { } conflict)
            throw new Failure(ExitCode.Refused, conflict);

        // A program's folder may have a .env file or a key, so the role view gets none of it.
        var holders = await (
            image?.SendAsync(session, node, progress, cancellationToken)
            ?? upload.SendAsync(session, node, FileMarks.None, progress, cancellationToken, isPrivate: true)
        );
        var reply = await SignAsync(node, key, record, cancellationToken);
        return new Publication(record, reply.Created, holders, reply.Removed);
    }

    /// <summary>Signs and stores the record of an archive that is in pastiche.</summary>
    public static async Task<PublishReply> SignAsync(
        NodeConnection node,
        OperatorKey key,
        MusterRecord record,
        CancellationToken cancellationToken
    )
    {
        var flock = (await node.GetAuthorityAsync(cancellationToken)).Reply;
        var document = SignedDocument.Sign(
            key.Signer,
            MusterRules.Kind,
            $"{flock.Bloc}/{flock.Flock}",
            record.ToByteArray()
        );
        return await new MusterDesk.MusterDeskClient(node.Invoker).PublishAsync(
            new PublishRequest { Document = ByteString.CopyFrom(document) },
            node.WithinElection(cancellationToken)
        );
    }

    // The node decides. This only saves an upload that would end in a refusal.
    private static void DemandRole(Protos.GetAuthorityReply flock, OperatorKey key, string keyPath)
    {
        if (
            !flock.OperatorKey.Span.SequenceEqual(key.PublicKey)
            && OperatorOrders.RosterOf(flock).Find(OperatorRoster.KeyOf(key.PublicKey))
                is not { Role: >= OperatorRole.Operate }
        )
            throw new Failure(
                ExitCode.Refused,
                $"Publishing needs an operator of {flock.Bloc}/{flock.Flock} with the role operate, and {keyPath} is not the key of one. See 'crux operator list'."
            );
    }

    private static async Task<MusterRecord> LoadAsync(
        LocalImage image,
        string source,
        string? arch,
        IProgressDisplay progress,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await image.LoadAsync(source, arch, progress, cancellationToken);
            return image.Record;
        }
        catch (Exception problem) when (LocalImage.IsFault(problem))
        {
            throw new Failure(ExitCode.Refused, $"The image {source} can't be published. {problem.Message}");
        }
    }

    public static async Task<(EntryPoint, Upload)> PackAsync(
        string path,
        string keyPath,
        InstanceName instance,
        string? exec,
        string? function,
        IProgressDisplay progress,
        CancellationToken cancellationToken
    )
    {
        try
        {
            using var tree = await WithProgressAsync(
                Task.Run(() => ArtifactTree.Open(path, ArchiveLimits.Default, cancellationToken), cancellationToken),
                $"Reading {path}",
                progress
            );
            if (tree.Entries.Any(entry => entry.Source == Path.GetFullPath(keyPath)))
                throw new Failure(
                    ExitCode.Refused,
                    $"{path} contains the operator key {keyPath}, which every node could then read. Move the key out, or publish a subdirectory."
                );
            var entryPoint = new EntryPointFinder(tree, path).Find(instance, exec, function);
            var packing = $"Packing {Words.Bytes((ulong)tree.Entries.Sum(entry => entry.SizeBytes))}";
            async Task<bool> WriteAsync(Stream tar)
            {
                await ArtifactArchive.PackAsync(tree.Entries, tar, cancellationToken);
                return true;
            }
            return (
                entryPoint,
                await Upload.OfOutputAsync(
                    tar => WithProgressAsync(WriteAsync(tar), packing, progress),
                    progress,
                    cancellationToken
                )
            );
        }
        catch (EntryPointException problem)
        {
            throw new Failure(ExitCode.Usage, problem.Message);
        }
        catch (Exception problem) when (problem is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"{path} can't be published. {problem.Message}");
        }
    }

    private static async Task<T> WithProgressAsync<T>(Task<T> work, string text, IProgressDisplay progress)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await Task.WhenAny(work, timer.WaitForNextTickAsync().AsTask()) != work)
            progress.Show(text);
        return await work;
    }
}
