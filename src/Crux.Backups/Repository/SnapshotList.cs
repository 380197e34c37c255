using System.Globalization;
using System.Text.Json;

namespace Crux.Backups.Repository;

/// <summary>The snapshots of a repository.</summary>
/// <remarks>
/// restic also saves a snapshot when it could not read every file, or when the instance ran on too early. So one counts only once it has a
/// receipt: a second, tiny snapshot whose tags name it. A tag on the first would need a lock on the whole repository.
/// </remarks>
/// <param name="Complete">The oldest first.</param>
/// <param name="Unfinished">Earlier passes, failed attempts, and receipts whose snapshot is gone.</param>
public sealed record SnapshotList(IReadOnlyList<Snapshot> Complete, IReadOnlyList<Snapshot> Unfinished)
{
    /// <summary>The digits of an id that are shown, and the fewest that name a snapshot.</summary>
    public const int ShortIdLength = 8;

    internal const string ReceiptFile = "receipt";

    private const string DataTag = "crux-data-v1",
        ReceiptTag = "crux-receipt-v1";

    /// <summary>The start of a snapshot's id, as restic shows it.</summary>
    public static string ShortId(Snapshot snapshot) => snapshot.Id[..Math.Min(ShortIdLength, snapshot.Id.Length)];

    /// <summary>Whether an operator means this snapshot by an id or its start.</summary>
    public static bool HasId(Snapshot snapshot, string id) =>
        id.Length >= ShortIdLength && snapshot.Id.StartsWith(id, StringComparison.OrdinalIgnoreCase);

    /// <summary>The last of these snapshots that a flock has taken, or else the last of all; null if there is none.</summary>
    /// <remarks>Another flock's may be newer, and be those of a trial.</remarks>
    public static Snapshot? NewestOf(IEnumerable<Snapshot> snapshots, string flock) =>
        snapshots.OrderBy(it => it.Flock == flock).LastOrDefault();

    /// <summary>Reads the output of <c>restic snapshots --json</c>. Snapshots that Crux has not made are left out.</summary>
    internal static SnapshotList Parse(string text)
    {
        var entries = ResticOutput.TryParse(text) switch
        {
            { ValueKind: JsonValueKind.Array } all => all.EnumerateArray()
                .Where(it => it.ValueKind == JsonValueKind.Object)
                .Select(Read)
                .ToList(),
            { ValueKind: JsonValueKind.Null } => [],
            _ => throw new BackupException("restic's list of snapshots can't be read. Use restic 0.14 or later."),
        };
        var data = entries
            .Where(it => it.Tags.Contains(DataTag))
            .Select(it => it.Snapshot)
            .ToLookup(it => (it.Subject, ShortId(it)));
        var complete = new Dictionary<string, Snapshot>();
        var unfinished = new List<Snapshot>();
        foreach (var (receipt, tags) in entries.Where(it => it.Tags.Contains(ReceiptTag)))
        {
            var id = ValueOf(tags, "of");
            var named = data[(receipt.Subject, ShortId(new() { Id = id }))].Where(it => HasId(it, id)).ToList();
            if (named is not [var snapshot] || !complete.TryAdd(snapshot.Id, Describe(snapshot, receipt, tags)))
                unfinished.Add(receipt);
        }
        unfinished.AddRange(data.SelectMany(group => group).Where(it => !complete.ContainsKey(it.Id)));
        return new([.. complete.Values.OrderBy(it => it.UnixMs)], unfinished);
    }

    /// <summary>The start of the command that stores data.</summary>
    internal static string[] DataCommand(string subject, string flock) =>
        ["backup", "--json", $"--host={subject}", $"--tag={DataTag}", $"--tag=flock={flock}"];

    /// <summary>The command that makes a snapshot count.</summary>
    internal static string[] ReceiptCommand(Snapshot snapshot)
    {
        string[] tags =
        [
            ReceiptTag,
            $"of={snapshot.Id}",
            $"flock={snapshot.Flock}",
            $"node={Uri.EscapeDataString(snapshot.Node)}",
            $"volumes={string.Join('+', snapshot.Volumes)}",
            $"bytes={snapshot.Bytes}",
            $"added={snapshot.AddedBytes}",
            $"frozen-ms={snapshot.FrozenMs}",
            $"missing={snapshot.MissingFiles}",
            $"disk={snapshot.DiskBytes}",
            $"extra={(snapshot.IsExtra ? 1 : 0)}",
            $"manual={(snapshot.IsManual ? 1 : 0)}",
            $"tree={snapshot.TreeHash}",
            $"raw-links={(snapshot.HasRawLinks ? 1 : 0)}",
        ];
        string[] source = ["--stdin", $"--stdin-filename={ReceiptFile}", $"--host={snapshot.Subject}"];
        return ["backup", "--quiet", "--force", .. source, .. tags.Select(it => $"--tag={it}")];
    }

    private static (Snapshot Snapshot, List<string> Tags) Read(JsonElement json)
    {
        List<string> tags =
            json.TryGetProperty("tags", out var all) && all.ValueKind == JsonValueKind.Array
                ? [.. all.EnumerateArray().Select(tag => tag.ToString())]
                : [];
        return (
            new()
            {
                Id = json.Text("id"),
                Subject = json.Text("hostname"),
                UnixMs = json.UnixMs(),
                Flock = ValueOf(tags, "flock"),
            },
            tags
        );
    }

    private static Snapshot Describe(Snapshot snapshot, Snapshot receipt, List<string> tags) =>
        new(snapshot)
        {
            Receipt = receipt.Id,
            Node = Uri.UnescapeDataString(ValueOf(tags, "node")),
            Volumes = { ValueOf(tags, "volumes").Split('+', StringSplitOptions.RemoveEmptyEntries) },
            Bytes = NumberOf(tags, "bytes"),
            AddedBytes = NumberOf(tags, "added"),
            FrozenMs = NumberOf(tags, "frozen-ms"),
            DiskBytes = NumberOf(tags, "disk"),
            IsExtra = NumberOf(tags, "extra") == 1,
            IsManual = NumberOf(tags, "manual") == 1,
            TreeHash = ValueOf(tags, "tree"),
            HasRawLinks = NumberOf(tags, "raw-links") == 1,
            MissingFiles = (int)Math.Min(int.MaxValue, NumberOf(tags, "missing")),
        };

    private static string ValueOf(List<string> tags, string name) =>
        tags.Find(tag => tag.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..] ?? "";

    private static long NumberOf(List<string> tags, string name) =>
        long.TryParse(ValueOf(tags, name), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
}
