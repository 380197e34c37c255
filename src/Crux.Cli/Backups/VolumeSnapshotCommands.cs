using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Backups;
using Crux.Operations.Services;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Backups;

/// <summary><c>crux volume snapshot</c>, <c>snapshots</c> and <c>restore</c>. Each acts on all volumes of one instance.</summary>
internal static class VolumeSnapshotCommands
{
    public static IEnumerable<Command> Create(Terminal terminal, GlobalOptions options)
    {
        var volume = VolumeArgument();
        var take = new TaughtCommand(
            "snapshot",
            "Takes a snapshot of an instance's volumes now. The instance is frozen for the last pass."
        )
        {
            Arguments = { volume },
            Examples = [("crux volume snapshot db1.0.data", "before a risky change")],
        };
        take.Reads(terminal, options, values => values.GetNonEmpty(volume)!)
            .Answers(VolumeSnapshots.TakeAsync, SnapshotsJson.Of, BackupTables.WriteSnapshots);

        var filter = VolumeArgument();
        filter.Arity = ArgumentArity.ZeroOrOne;
        var list = new TaughtCommand(
            "snapshots",
            "Lists the snapshots of volumes, from the repository itself.",
            Traits.OnlyReads
        )
        {
            Arguments = { filter },
            Examples = [("crux volume snapshots db1.0.data", "the oldest first")],
        };
        list.Reads(terminal, options, values => values.GetNonEmpty(filter))
            .Answers(VolumeSnapshots.ListAsync, SnapshotsJson.Of, BackupTables.WriteSnapshots);
        return [take, list, CreateRestore(terminal, options)];
    }

    private static Argument<string> VolumeArgument() =>
        new Argument<string>("VOLUME") { Description = "A volume or its instance: db1.0.data, db1.0" };

    private static TaughtCommand CreateRestore(Terminal terminal, GlobalOptions options)
    {
        var volume = VolumeArgument();
        var id = new Option<string?>("--snapshot")
        {
            Description = "Its id. Default: the newest of this flock",
            HelpName = "ID",
        };
        var to = new Option<string?>("--to")
        {
            Description = "The node. Default: the one that has the volume",
            HelpName = "NODE",
        };
        var name = new Option<string?>("--as")
        {
            Description = "Give the data to another instance",
            HelpName = "API.INDEX",
        };
        var lost = new Option<bool>("--lost") { Description = "The node that has the volume is gone for good" };
        var overwrite = new Option<bool>("--overwrite")
        {
            Description = "Delete the present data, once the snapshot has arrived",
        };
        var command = new TaughtCommand("restore", "Restores an instance's volumes from a snapshot.")
        {
            Arguments = { volume },
            Options = { id, to, name, lost, overwrite },
            Examples =
            [
                ("crux volume restore db1.0.data --lost --to node3", "its machine has died"),
                ("crux volume restore db1.0.data --as trial1.0", "for a service trial1 to look at"),
                (
                    "crux volume restore db1.0.data --snapshot 1a2b3c4d --overwrite",
                    "back in time, while db1.0 is stopped"
                ),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new VolumeRecovery(values.GetNonEmpty(volume)!)
            {
                SnapshotId = values.GetNonEmpty(id),
                Node = values.GetNonEmpty(to),
                Owner = values.GetNonEmpty(name),
                IsLost = values.Get(lost),
                Overwrites = values.Get(overwrite),
            })
            .Answers(VolumeSnapshots.RestoreAsync, done => SnapshotsJson.Of([done.Snapshot]), WriteRestored);
        return command;
    }

    private static void WriteRestored(Terminal terminal, VolumeRecovery _, RecoveredVolumes done) =>
        terminal.Out.WriteLine(
            new Cell($"Restored {BackupText.Describe(done.Snapshot)} as {done.Owner} on {done.Node}.").Text
        );
}
