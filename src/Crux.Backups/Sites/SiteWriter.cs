using Crux.Backups.Repository;
using Crux.Node.Security;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Picket.Linux;
using Crux.Protos;
using Crux.Store;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Backups.Sites;

/// <summary>Takes one snapshot of the site: group info, the operators' orders, the trust rules, and every file that a record names.</summary>
internal sealed class SiteWriter(NodeContext node, Restic restic, Action<JobNews> tell)
{
    private const int MaxNamed = 100;

    private static readonly TimeSpan Limit = TimeSpan.FromHours(12);

    private readonly string _folder = Path.Combine(node.FlockDirectory, "backup", "site");
    private readonly IPastiche _pastiche = node.Get<IPastiche>();

    public async Task<JobNews> WriteAsync(CancellationToken cancellationToken)
    {
        tell(new() { Step = "Opening the repository" });
        await restic.ProbeAsync(cancellationToken);
        try
        {
            Clear();
            Directory.CreateDirectory(Path.Combine(_folder, SiteBackup.FilesFolder));
            var authority = await node.Orders.GetAuthorityAsync(cancellationToken);
            var contents = await CollectAsync(authority, cancellationToken);
            DurableFile.Replace(Path.Combine(_folder, SiteBackup.ContentsFile), contents.Contents.ToByteArray());

            var saved = new Snapshot();
            string[] command = [.. SnapshotList.DataCommand(BackupKeys.Site, $"{authority.Lineage}"), "--force", SiteBackup.ContentsFile, SiteBackup.FilesFolder];
            await restic.RunAsync(command, async (output, token) => saved = await FollowAsync(output, token), Limit, _folder, cancellationToken);
            var described = new Snapshot(saved) { Subject = BackupKeys.Site, Flock = $"{authority.Lineage}", Node = node.Facts.Name };
            described.MissingFiles = contents.MissingFiles;
            var result = new JobNews { Snapshot = await restic.ConfirmAsync(described, cancellationToken) };
            if (contents.MissingFiles > 0)
                result.Warnings.Add($"It lacks {contents.MissingFiles} of its files, such as that of {contents.Contents.Missing[0]}: {contents.Reason}");
            return result;
        }
        finally
        {
            Clear();
        }
    }

    private static ByteString BytesOf(ReadOnlySpan<byte> bytes) => ByteString.CopyFrom(bytes);

    private Task<Snapshot> FollowAsync(Stream output, CancellationToken cancellationToken) => ResticOutput.FollowBackupAsync(
        output, (done, total) => tell(new() { Step = "Copying the site", DoneBytes = done, TotalBytes = total }), cancellationToken);

    private async Task<(SiteContents Contents, int MissingFiles, string Reason)> CollectAsync(
        Machines.Flock.Authority.FlockAuthority authority, CancellationToken cancellationToken)
    {
        var rules = node.Rules.Current;
        if (rules.IsMissing)
            throw new BackupException($"{node.Facts.Name} lacks the newest trust rules. See 'crux trust rules'.");
        // Before and after, because a record may be replaced in between.
        var before = await _pastiche.Retention.ReadOwnersAsync(cancellationToken);
        var info = await ReadInfoAsync(cancellationToken);
        var after = await _pastiche.Retention.ReadOwnersAsync(cancellationToken);
        var orders = new GetAuthorityReply
        {
            Bloc = authority.Bloc,
            Flock = authority.Flock,
            Lineage = BytesOf(Convert.FromHexString($"{authority.Lineage}")),
            OperatorKey = BytesOf(authority.OperatorKey.Span),
            Roster = BytesOf(authority.Roster.ToPayload()),
            Orders = { authority.Orders.Select(order => BytesOf(order.Raw.Span)) },
        };
        var contents = new SiteContents
        {
            Version = BackupKeys.Version,
            Info = UnsafeByteOperations.UnsafeWrap(BackupCodec.Write(info)),
            Authority = orders.ToByteString(),
            Rules = BytesOf(rules.Source?.ToBytes()),
        };
        var (files, missing, reason) = (before.UnionBy(after, file => file.Key).ToList(), 0, "");
        foreach (var file in files)
        {
            tell(new() { Step = $"Collecting file {contents.Files + missing + 1} of {files.Count}" });
            try
            {
                await LinkAsync(file.Key, cancellationToken);
                contents.Files++;
            }
            catch (IOException problem)
            {
                reason = missing == 0 ? problem.Message : reason;
                if (++missing <= MaxNamed)
                    contents.Missing.Add(file.First());
            }
        }
        return (contents, missing, reason);
    }

    private async Task<Backup> ReadInfoAsync(CancellationToken cancellationToken)
    {
        var listing = await node.Get<IGroupInfo>().ListAsync("", cancellationToken);
        var info = new Backup
        {
            FlockId = node.Facts.FlockId,
            RootKey = BytesOf(node.Operators.RootKey.Span),
            TakenUnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Revision = listing.Revision,
            Items = { listing.Entries.Select(entry => new Item { Key = entry.Key, Value = BytesOf(entry.Value.Span), Revision = entry.Revision }) },
        };
        return BackupCodec.Fits(info)
            ? info
            : throw new BackupException($"Group info holds more than {InfoLimits.MaxStoreBytes >> 20} MiB, and could not be restored. Delete keys.");
    }

    // A second name keeps the content even if the cache evicts its copy.
    private async Task LinkAsync(Checksum sum, CancellationToken cancellationToken)
    {
        var cached = await _pastiche.FetchAsync(sum, cancellationToken);
        var path = Path.Combine(_folder, SiteBackup.FilesFolder, Path.GetFileName(cached));
        if (Libc.Link(cached, path) != 0)
            File.Copy(cached, path);
    }

    private void Clear()
    {
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
    }
}
