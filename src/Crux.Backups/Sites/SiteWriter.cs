using Crux.Backups.Repository;
using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Linux;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Placement.Proctor;
using Crux.Plumbing;
using Crux.Protos;
using Crux.Scheduling.Holds;
using Crux.Store;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Backups.Sites;

/// <summary>Takes one snapshot of the site: group info, orders, trust rules, the nodes' attributes, and the files that count.</summary>
internal sealed class SiteWriter(
    NodeContext node,
    IGroupInfo info,
    PasticheSystem pastiche,
    ProctorSystem proctor,
    Restic restic,
    Action<JobNews> tell
)
{
    private const int MaxNamed = 100;

    private static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(10),
        ReportLimit = TimeSpan.FromMinutes(1),
        LookPeriod = TimeSpan.FromSeconds(1);

    /// <summary>A new machine finds these out for itself.</summary>
    private static readonly string[] OfMachine =
    [
        "arch",
        "cores",
        "memory-mib",
        ImageRules.RuntimeAttribute,
        NetworkMapper.Attribute,
    ];

    private readonly string _folder = Path.Combine(node.FlockDirectory, "backup", "site");

    /// <param name="labels">Its subject, its flock, and why it is taken.</param>
    public async Task<JobNews> WriteAsync(Snapshot labels, CancellationToken cancellationToken)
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
            string[] command =
            [
                .. SnapshotList.DataCommand(BackupKeys.Site, labels.Flock),
                "--force",
                SiteBackup.ContentsFile,
                SiteBackup.FilesFolder,
            ];
            var run = new ResticRun(command, StallLimit) { Folder = _folder };
            await restic.RunAsync(
                run,
                async (output, watch) => saved = await FollowAsync(output, watch),
                cancellationToken
            );
            var described = new Snapshot(labels)
            {
                Id = saved.Id,
                Bytes = saved.Bytes,
                AddedBytes = saved.AddedBytes,
                Node = node.Facts.Name,
                MissingFiles = contents.MissingFiles,
            };
            var result = new JobNews
            {
                Snapshot = await restic.ConfirmAsync(described, rawLinks: default, cancellationToken),
            };
            if (contents.MissingFiles > 0)
                result.Warnings.Add(
                    $"It lacks {contents.MissingFiles} of its files, such as that of {contents.Contents.Missing[0]}: {contents.Reason}"
                );
            return result;
        }
        finally
        {
            Clear();
        }
    }

    private static ByteString BytesOf(ReadOnlySpan<byte> bytes) => ByteString.CopyFrom(bytes);

    private Task<Snapshot> FollowAsync(Stream output, ProgressWatch watch)
    {
        return ResticOutput.FollowBackupAsync(output, NoteProgress, _ => { }, watch.Token);

        void NoteProgress(long doneBytes, long totalBytes)
        {
            watch.Note();
            tell(
                new()
                {
                    Step = "Copying the site",
                    DoneBytes = doneBytes,
                    TotalBytes = totalBytes,
                }
            );
        }
    }

    private async Task<(SiteContents Contents, int MissingFiles, string Reason)> CollectAsync(
        Machines.Flock.Authority.FlockAuthority authority,
        CancellationToken cancellationToken
    )
    {
        var rules = node.Rules.Current;
        if (rules.IsMissing)
            throw new BackupException($"{node.Facts.Name} lacks the newest trust rules. See 'crux trust rules'.");
        // Before and after, because a record may be replaced in between.
        var before = await pastiche.Retention.ReadOwnersAsync(cancellationToken);
        var info = await ReadInfoAsync(cancellationToken);
        var after = await pastiche.Retention.ReadOwnersAsync(cancellationToken);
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
            Nodes = { await ListNodesAsync(cancellationToken) },
        };
        var standalone = await ListStandaloneAsync(cancellationToken);
        contents.Standalone.AddRange(standalone.Select(file => file.Key.Hex));
        var (files, missing, reason) = (before.Concat(after).UnionBy(standalone, file => file.Key).ToList(), 0, "");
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

    // After an election, proctor first has to get the nodes' reports.
    private async Task<IEnumerable<SiteNode>> ListNodesAsync(CancellationToken cancellationToken)
    {
        var deans = (await proctor.GetDriverAsync(cancellationToken)).Deans;
        for (
            var end = node.Clock.Now() + ReportLimit;
            deans.Snapshot.Situation.Restraint == Restraint.Starting && node.Clock.Now() < end;

        )
            await Task.Delay(LookPeriod, node.Clock.Time, cancellationToken);
        return deans.Snapshot.Situation.Book.Nodes.Values.Select(it => new SiteNode
        {
            NodeId = BytesOf(it.Id.ToArray()),
            Name = it.Inventory.Name,
            Attributes =
            {
                it
                    .Inventory.Attributes.Where(pair => !OfMachine.Contains(pair.Key) && !NodeNeeds.IsOwn(pair.Key))
                    .ToDictionary(),
            },
        });
    }

    // No record names these. The listing is exact in a small flock, and the leader's table is complete in a large one.
    private async Task<ILookup<Checksum, string>> ListStandaloneAsync(CancellationToken cancellationToken)
    {
        var listed = (await pastiche.ListAsync([], cancellationToken))
            .Files.Where(file => file.Marks != 0)
            .Select(file => file.Checksum);
        return listed.Union(pastiche.ListMarked()).ToLookup(Checksum.Parse, sum => $"'crux files put' with {sum}");
    }

    private async Task<Backup> ReadInfoAsync(CancellationToken cancellationToken)
    {
        var listing = await info.ListAsync("", cancellationToken);
        var backup = new Backup
        {
            FlockId = node.Facts.FlockId,
            RootKey = BytesOf(node.Operators.RootKey.Span),
            TakenUnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Revision = listing.Revision,
            Items =
            {
                listing.Entries.Select(entry => new Item
                {
                    Key = entry.Key,
                    Value = BytesOf(entry.Value.Span),
                    Revision = entry.Revision,
                }),
            },
        };
        return BackupCodec.Fits(backup)
            ? backup
            : throw new BackupException(
                $"The store holds more than {InfoLimits.MaxStoreBytes >> 20} MiB, and could not be restored. Delete keys."
            );
    }

    // A second name keeps the content even if the cache evicts its copy.
    private async Task LinkAsync(Checksum sum, CancellationToken cancellationToken)
    {
        var cached = await pastiche.FetchAsync(sum, cancellationToken);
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
