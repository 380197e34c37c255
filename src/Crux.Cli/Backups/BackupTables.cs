using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Cli.Text;
using Crux.Launcher.Disks;
using Crux.Operations;
using Crux.Operations.Services;

namespace Crux.Cli.Backups;

/// <summary>The tables of snapshots and of the state of backups.</summary>
internal static class BackupTables
{
    public static void WriteSnapshots<TRequest>(Terminal terminal, TRequest _, List<Snapshot> snapshots)
    {
        var table = new TextTable("ID", "OF", "VOLUMES", "TAKEN", "AGE", "SIZE", "ADDED", "FROZEN", "NODE", "BY");
        foreach (var it in snapshots)
        {
            table.Add(
                new Cell(SnapshotList.ShortId(it), Tone.Strong),
                it.MissingFiles > 0 ? new Cell($"{it.Subject} (lacks files)", Tone.Warn) : it.Subject,
                it.Volumes.Count == 0 ? "-" : string.Join(',', it.Volumes),
                $"{Words.At(it.UnixMs)[..^5]}Z",
                BackupText.AgeOf(it.UnixMs),
                DiskText.Size(it.Bytes),
                DiskText.Size(it.AddedBytes),
                it.FrozenMs == 0 ? "-" : SpanText.Brief(TimeSpan.FromMilliseconds(it.FrozenMs)),
                it.Node,
                it.IsManual ? "hand"
                    : it.IsExtra ? "extra"
                    : "schedule"
            );
        }
        if (snapshots.Count == 0)
            terminal.Out.WriteLine("There is no snapshot.");
        else
            table.Write(terminal);
    }

    public static void Write(Terminal terminal, BackupState state)
    {
        var verified =
            state.VerifiedUnixMs == 0 ? "never verified" : $"verified {BackupText.AgeOf(state.VerifiedUnixMs)} ago";
        if (state.Target is null)
            terminal.Out.WriteLine("No backup target is set. Run 'crux backup target set URL'.");
        else if (state.Target.Repository.Length > 0)
            terminal.Out.WriteLine(new Cell($"Target: {state.Target.Repository}, {verified}").Text);
        var table = new TextTable("PART", "STATE", "NEWEST", "AGE", "SIZE", "KEPT", "SCHEDULE");
        foreach (
            var part in state
                .Parts.OrderBy(it => it.Subject != BackupKeys.Site)
                .ThenBy(it => it.Subject, NaturalOrder.Instance)
        )
        {
            var tone = part.State switch
            {
                PartStates.Ok => Tone.Good,
                PartStates.Late or PartStates.Failed => Tone.Bad,
                _ => Tone.Warn,
            };
            table.Add(
                new Cell(part.Subject, Tone.Strong),
                new Cell(part.Running ? $"{part.State}, running" : part.State, tone),
                part.Newest is null ? "none" : SnapshotList.ShortId(part.Newest),
                part.Newest is null ? "-" : BackupText.AgeOf(part.Newest.UnixMs),
                part.Newest is null ? "-" : DiskText.Size(part.Newest.Bytes),
                $"{part.Count}",
                part.Schedule.Length == 0 ? "-" : part.Schedule
            );
        }
        foreach (var mount in state.Unprotected)
            table.Add(
                new Cell($"{mount.Service} {mount.Path}", Tone.Strong),
                new Cell("unprotected", Tone.Warn),
                "none",
                "-",
                "-",
                "0",
                "-"
            );
        if (state.Parts.Count + state.Unprotected.Count > 0)
            table.Write(terminal);
    }
}
