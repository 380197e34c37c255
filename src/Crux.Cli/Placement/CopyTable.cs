using Crux.Cli.Text;
using Crux.Launcher.Disks;
using Crux.Operations.Services;
using Crux.Scheduling.Replication;

namespace Crux.Cli.Placement;

/// <summary>The part of <c>crux volume ls</c> about volumes with two copies. It has one row for each folder.</summary>
internal static class CopyTable
{
    public static void Write(Terminal terminal, IEnumerable<VolumesJson.Volume> volumes)
    {
        var folders = volumes
            .Where(it => it.Copies is not null)
            .GroupBy(it => it.Id[..it.Id.LastIndexOf('.')])
            .Select(folder => (Name: folder.Key, Copies: folder.First().Copies!))
            .ToList();
        if (folders.Count == 0)
            return;
        var table = new TextTable("TWO COPIES", "PRIMARY", "SECONDARY", "USED");
        foreach (var (name, copies) in folders)
            table.Add(
                new Cell(name, Tone.Strong),
                CellOf(copies, "primary"),
                CellOf(copies, "secondary"),
                UseOf(copies)
            );
        terminal.Out.WriteLine();
        table.Write(terminal);
        foreach (var note in folders.Select(it => NoteOf(it.Name, it.Copies)).OfType<string>())
            terminal.Out.WriteLine(new Cell(note).Text);
    }

    private static Cell CellOf(CopiesJson copies, string role)
    {
        if (copies.Nodes.FirstOrDefault(it => it.Role == role) is not { } copy)
            return "-";
        var done = 100 - Math.Min(100, PercentOf(copy.BehindBytes, copies.SizeBytes));
        var progress = copy.State == CopyStates.Syncing ? $" {done}%, {DiskText.Size(copy.BehindBytes)} left" : "";
        return new($"{copy.Node} {copy.State}{progress}", copy.State == CopyStates.Current ? Tone.Good : Tone.Warn);
    }

    // The share is of the file system, which is a little smaller than the size.
    private static string UseOf(CopiesJson copies) =>
        copies is { UsedBytes: { } used, FreeBytes: { } free }
            ? $"{PercentOf(used, used + free)}% of {DiskText.Size(copies.SizeBytes)}"
            : $"- of {DiskText.Size(copies.SizeBytes)}";

    // Rounded up, so that neither a full volume nor an unfinished resync looks better than it is.
    private static long PercentOf(long part, long whole) => whole > 0 ? (long)Math.Ceiling(100.0 * part / whole) : 0;

    private static string? NoteOf(string folder, CopiesJson copies)
    {
        var state = copies switch
        {
            { Stage: "starting" } => "is new",
            { Stage: "gaining" } => "is gaining its second copy",
            { Stage: "losing" } => "is losing its second copy",
            { AloneSince: { } since } => $"has had one current copy since {since}",
            { UsedBytes: null } => "is not open",
            { Redundant: false } => "can't lose a node now",
            _ => null,
        };
        var waitsFor = copies.WaitsFor.TrimEnd('.');
        return (state, waitsFor) switch
        {
            (null, "") => null,
            (null, _) => $"{folder} waits for {waitsFor}.",
            (_, "") => $"{folder} {state}.",
            _ => $"{folder} {state}. It waits for {waitsFor}.",
        };
    }
}
