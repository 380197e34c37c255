using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Backups.Sites;

/// <summary>A snapshot of the site, without its files.</summary>
public sealed class SiteBackup
{
    /// <summary>The folder of the files, each named by its SHA-256.</summary>
    public const string FilesFolder = "files";

    internal const string ContentsFile = "site";

    /// <summary>The S3 endpoints, and the build of fulcrum that the nodes run. The new flock keeps its own.</summary>
    private static readonly string[] OfMachines = ["crux/s3/v1/endpoints/", "crux/overlay/"];

    /// <summary>They tell of machines that are gone. Proctor would wait for those.</summary>
    private static readonly string[] OfOldNodes =
    [
        IntentKeys.Nodes,
        IntentKeys.Drains,
        IntentKeys.Moves,
        // A restore gives plain folders, from which proctor makes two new copies.
        IntentKeys.Replicas,
        IntentKeys.NodeHold,
        BackupKeys.Parts,
        BackupKeys.Restored,
        .. OfMachines,
    ];

    private static readonly string[] OfUse =
    [
        IntentKeys.Lists,
        IntentKeys.Volumes,
        IntentKeys.Mounts,
        IntentKeys.Muster,
        "crux/manifests/",
        "crux/s3/",
        "crux/horde",
        "crux/apps/",
        "crux/ingress/given/",
    ];

    private readonly IntentSnapshot _intent;

    private SiteBackup(Snapshot snapshot, SiteContents contents, Backup info)
    {
        Snapshot = snapshot;
        Contents = contents;
        Info = info;
        _intent = IntentSnapshot.Of(
            new InfoListing(
                [.. info.Items.Select(it => new InfoEntry(it.Key, it.Value.Memory, it.Revision))],
                info.Revision
            )
        );
    }

    /// <summary>Where it comes from.</summary>
    public Snapshot Snapshot { get; }

    /// <summary>As it is stored.</summary>
    public SiteContents Contents { get; }

    /// <summary>Group info.</summary>
    public Backup Info { get; }

    /// <summary>The names of its lists.</summary>
    public IEnumerable<string> Lists => _intent.Lists.Keys;

    /// <summary>The ids of the nodes that had assigned attributes, each with its name.</summary>
    public IEnumerable<(string Id, string Name)> Assigned =>
        _intent.Hordes.Nodes.Select(it =>
            (
                it.Key,
                Contents.Nodes.FirstOrDefault(node => Convert.ToHexStringLower(node.NodeId.Span) == it.Key)?.Name
                    ?? it.Value.Record.Node.Values.GetValueOrDefault("name", it.Key)
            )
        );

    /// <summary>The instances that had data, each with the name of its node.</summary>
    public IEnumerable<(string Owner, string Node)> Owners =>
        SiteSubjects
            .AllBindingsOf(_intent)
            .Where(it => it.Binding.Created)
            .Select(it => (it.Id.Owner, it.Binding.Node))
            .DistinctBy(it => it.Owner);

    /// <summary>The target that it was written to; null if it does not say. Its signature is not checked.</summary>
    public Target? Target =>
        Info.Items.FirstOrDefault(item => item.Key == BackupKeys.Target) is { } item
        && Messages.TryParse(TargetRecord.Parser, item.Value.Memory) is { } record
            ? TargetRules.Read(record)
            : null;

    /// <summary>Downloads and checks it.</summary>
    /// <exception cref="BackupException">It can't be restored.</exception>
    public static async Task<SiteBackup> ReadAsync(
        Restic restic,
        Snapshot snapshot,
        CancellationToken cancellationToken
    )
    {
        using var bytes = new MemoryStream();
        await restic.DumpAsync(
            snapshot.Id,
            $"/{ContentsFile}",
            (output, token) => output.CopyToAsync(bytes, token),
            cancellationToken
        );
        try
        {
            return Messages.TryParse(SiteContents.Parser, bytes.ToArray()) is { Version: BackupKeys.Version } contents
                ? new(snapshot, contents, BackupCodec.Read(contents.Info.Span))
                : throw new InvalidDataException("a newer release wrote it");
        }
        catch (InvalidDataException problem)
        {
            throw new BackupException(
                $"The site's snapshot {SnapshotList.ShortId(snapshot)} can't be restored: {problem.Message}."
            );
        }
    }

    /// <summary>Group info for new machines. The volumes stay bound to the old ones, so no instance starts without its data.</summary>
    /// <param name="present">What the new flock's store holds.</param>
    public Backup ForNewNodes(IEnumerable<Item> present)
    {
        var info = Info.Clone();
        info.Items.Clear();
        info.Items.AddRange(Info.Items.Where(item => !IsUnder(item, OfOldNodes)));
        info.Items.AddRange(
            Info.Items.Where(item => IsUnder(item, [BackupKeys.Parts])).Select(WithSnapshotsOnly).OfType<Item>()
        );
        info.Items.AddRange(
            present.Where(item => IsUnder(item, OfMachines)).Select(item => new Item(item) { Revision = 1 })
        );
        info.Items.Add(
            new Item
            {
                Key = BackupKeys.Restored,
                Value = ByteString.CopyFromUtf8(Snapshot.Id),
                Revision = 1,
            }
        );
        return info;
    }

    /// <summary>Whether a key shows that somebody has put the flock to use, so that a restore would lose something.</summary>
    public static bool IsUse(Item item) =>
        !item.Key.StartsWith(IntentKeys.All, StringComparison.Ordinal)
        || (IsUnder(item, OfUse) && !IsUnder(item, OfMachines));

    // Until the target is set again, these are all that 'crux why' knows of the snapshots.
    private static Item? WithSnapshotsOnly(Item item) =>
        Messages.TryParse(PartRecord.Parser, item.Value.Memory) is { Newest: not null } part
            ? new(item)
            {
                Value = new PartRecord
                {
                    Version = part.Version,
                    Newest = part.Newest,
                    Count = part.Count,
                }.ToByteString(),
            }
            : null;

    private static bool IsUnder(Item item, string[] prefixes) =>
        prefixes.Any(prefix => item.Key.StartsWith(prefix, StringComparison.Ordinal));
}
