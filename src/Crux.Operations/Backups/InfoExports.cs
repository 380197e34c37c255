using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>Writes all of group info to a file.</summary>
public static class InfoExports
{
    private static readonly TimeSpan TransferLimit = TimeSpan.FromMinutes(10);

    public static async Task<Outcome<InfoBackupJson>> WriteAsync(
        Session session,
        InfoExport export,
        CancellationToken cancellationToken
    )
    {
        var (node, (path, salvages, replaces)) = (session.Node, export);
        if (Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))))
            throw new Failure(ExitCode.Refused, $"{path} can't be written. Name a file in a folder that exists.");
        // A device such as /dev/stdout has no length, and the rename would replace it.
        if (File.Exists(path) && (!replaces || new FileInfo(path) is { Length: 0 } or { LinkTarget: not null }))
            throw new Failure(
                ExitCode.Refused,
                replaces
                    ? $"{path} is a link, a device or empty, and is not replaced. Name another file."
                    : $"{path} exists. Name another file, or add --force."
            );
        var (flock, info) = (
            (await node.GetAuthorityAsync(cancellationToken)).Reply,
            new Store.Wire.Info.InfoClient(node.Invoker)
        );
        var (listing, bytes) = (new Reply(), 0UL);
        using (var progress = session.StartProgress())
        {
            using var call = salvages
                ? info.Salvage(new(), Transfer(session, cancellationToken))
                : info.List(new(), Transfer(session, cancellationToken));
            await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                listing.MergeFrom(part);
                progress.Show($"Read {Words.Bytes(bytes += (ulong)part.CalculateSize())}");
            }
        }
        var backup = new Backup
        {
            FlockId = $"{flock.Bloc}/{flock.Flock}",
            RootKey = flock.OperatorKey,
            TakenUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            Revision = listing.Revision,
            Items = { listing.Items },
        };
        DurableFile.Replace(path, BackupCodec.Write(backup));
        var written = JsonOf(path, backup, backup.Revision);
        if (Store.AuditKeys.AreLeftOut([.. listing.Items.Select(item => item.Key)]))
            session.Warn(
                "It lacks the entries of 'crux audit', which the role view can't read, so a restore loses them. Use the role operate."
            );
        if (salvages)
            session.Warn(
                $"This is the log of {listing.Leader?.Name}. It lacks any write that reached only the missing store nodes, and may hold some that were never acknowledged."
            );
        if (BackupCodec.Fits(backup))
            return written;
        session.Warn(
            $"The backup holds more than {InfoLimits.MaxStoreBytes >> 20} MiB and can't be restored. Delete keys, and take another."
        );
        return new(written, ExitCode.No);
    }

    public static CallOptions Transfer(Session session, CancellationToken cancellationToken) =>
        new(deadline: DateTime.UtcNow + TransferLimit + session.Timeout, cancellationToken: cancellationToken);

    public static InfoBackupJson JsonOf(string path, Backup backup, long revision) =>
        new(Path.GetFullPath(path), Words.At(backup.TakenUnixMs), backup.Items.Count, revision);

    public static string CountOf(InfoBackupJson backup) => backup.Keys == 1 ? "1 key" : $"{backup.Keys} keys";
}
