using System.CommandLine;
using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Backups;

namespace Crux.Cli.Backups;

/// <summary><c>crux backup</c>.</summary>
internal static class BackupCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var now = new TaughtCommand(
            "now",
            "Takes a snapshot of all data, and then of the site. They stay until 'crux backup rm'."
        )
        {
            Examples = [("crux backup now", "exits with 1 if any of them fails")],
        };
        var status = new TaughtCommand(
            "status",
            "Shows the age of each part's newest snapshot, and what is late or has failed.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Examples = [("crux backup status", "exits with 1 if it warns, or if no target is set")],
        };
        var list = new TaughtCommand("ls", "Lists the snapshots in the repository.", Traits.OnlyReads)
        {
            Examples = [("crux backup ls", "the oldest first")],
        };
        var verify = new TaughtCommand("verify", "Reads the whole repository back, and checks it.")
        {
            Examples = [("crux backup verify", "downloads all data")],
        };
        var id = new Argument<string>("ID") { Description = "As 'crux backup ls' shows it" };
        var remove = new TaughtCommand("rm", "Deletes one snapshot from the repository.")
        {
            Arguments = { id },
            Examples = [("crux backup rm 1a2b3c4d", "such as one of a deleted service")],
        };
        now.Reads(terminal, options, _ => default(NoRequest))
            .Answers(SiteSnapshots.TakeAllAsync, SnapshotsJson.Of, BackupTables.WriteSnapshots);
        status
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(SiteSnapshots.GetStateAsync, BackupStatusJson.Of, (screen, _, state) =>
                BackupTables.Write(screen, state)
            );
        list.Reads(terminal, options, _ => default(NoRequest))
            .Answers(SiteSnapshots.ListAsync, SnapshotsJson.Of, BackupTables.WriteSnapshots);
        verify
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(SiteSnapshots.VerifyAsync, (screen, _, read) =>
                screen.Out.WriteLine($"All data was read back, and is intact. Snapshots: {read.Snapshots}.")
            );
        remove
            .Reads(terminal, options, values => values.GetNonEmpty(id)!)
            .Answers(SiteSnapshots.RemoveAsync, removed => SnapshotsJson.Of([removed]), WriteRemoved);
        return new TaughtCommand("backup", "Backs up the site and its volumes to a bucket, and restores it.")
        {
            TargetCommand.Create(terminal, options),
            now,
            status,
            list,
            verify,
            SiteRestoreCommand.Create(terminal, options),
            remove,
            TargetCommand.CreatePassword(terminal, options),
        };
    }

    private static void WriteRemoved(Terminal terminal, string _, Snapshot removed) =>
        terminal.Out.WriteLine(
            new Cell($"Deleted the snapshot {SnapshotList.ShortId(removed)} of {removed.Subject}.").Text
        );
}
