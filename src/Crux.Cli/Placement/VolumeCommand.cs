using System.CommandLine;
using Crux.Cli.Backups;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Launcher.Disks;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Cli.Placement;

/// <summary><c>crux volume</c>, with <c>ls</c> and <c>rm</c>.</summary>
internal static class VolumeCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var list = new TaughtCommand(
            "ls",
            "Lists the volumes and the writable mounts, each with its node, and the state of second copies.",
            Traits.OnlyReads
        )
        {
            Examples = [("crux volume ls", "also those that no list uses any more")],
        };
        list.Reads(terminal, options, _ => default(NoRequest))
            .Answers(InstanceVolumes.ListAsync, JsonOf, (screen, _, volumes) => Write(screen, volumes));

        var id = new Argument<string>("VOLUME") { Description = "As 'crux volume ls' shows it: db1.0.data" };
        var node = new Option<string?>("--node")
        {
            Description = "Its node, if several have a volume of that name",
            HelpName = "NODE",
        };
        var lost = new Option<bool>("--lost")
        {
            Description = "Its node is gone for good: let the instance start elsewhere with an empty volume",
        };
        var useOrphan = new Option<bool>("--use-orphan")
        {
            Description = "Let the instance start with an orphaned copy of the volume, which may be old",
        };
        var remove = new TaughtCommand(
            "rm",
            "Deletes a volume that no instance uses, with all its data. Of a mount it forgets only the node."
        )
        {
            Arguments = { id },
            Options = { node, lost, useOrphan },
            Examples =
            [
                ("crux volume rm db1.0.data", "after 'crux delete'"),
                ("crux volume rm db1.2.data --lost", "its machine has died"),
            ],
        };
        remove.NeedKey(options);
        remove
            .Reads(terminal, options, values => new VolumeRemoval(
                values.GetNonEmpty(id)!,
                values.Get(node),
                values.Get(lost),
                values.Get(useOrphan)
            ))
            .Answers(
                InstanceVolumes.RemoveAsync,
                volume => JsonOf([volume]),
                (screen, _, volume) => WriteRemoved(screen, volume)
            );

        var command = new TaughtCommand("volume", "Lists, moves, backs up and deletes volumes.", Traits.InHorde)
        {
            Subcommands =
            {
                list,
                VolumeMoveCommand.Create(terminal, options),
                VolumePromoteCommand.Create(terminal, options),
                remove,
            },
            Examples = [("crux volume ls", "where the data is")],
        };
        VolumeSnapshotCommands.Create(terminal, options).ToList().ForEach(command.Add);
        return command;
    }

    private static VolumesJson JsonOf(List<VolumeState> volumes) => new(volumes.ConvertAll(VolumesJson.Volume.Of));

    private static bool IsNeeded(VolumesJson.Volume volume) =>
        volume.State is VolumeStates.InUse or VolumeStates.Asleep;

    // Only a named volume has a list of users. Any other belongs to the service in its name.
    private static string UsersOf(VolumesJson.Volume volume) =>
        volume.Users.Count > 0 ? string.Join(", ", volume.Users)
        : IsNeeded(volume) && VolumeId.TryParse(volume.Id, out var id) ? id.Service
        : "-";

    private static void Write(Terminal terminal, List<VolumeState> volumes)
    {
        var table = new TextTable("VOLUME", "NODE", "STATE", "SIZE", "PATH", "USED BY");
        foreach (var it in volumes.Select(VolumesJson.Volume.Of))
        {
            var state = new Cell(it.State, IsNeeded(it) ? Tone.Good : Tone.Warn);
            table.Add(
                new Cell(it.Id, Tone.Strong),
                it.Node,
                state,
                it.Bytes is { } bytes ? DiskText.Size(bytes) : "-",
                it.Path,
                UsersOf(it)
            );
        }
        if (volumes.Count == 0)
            terminal.Out.WriteLine("There is no volume.");
        else
            table.Write(terminal);
        foreach (var note in volumes.Select(NoteOf).OfType<string>())
            terminal.Out.WriteLine(new Cell(note).Text);
        CopyTable.Write(terminal, volumes.Select(VolumesJson.Volume.Of));
    }

    private static string? NoteOf(VolumeState volume) =>
        volume switch
        {
            { IsOldCopy: true, ExpiresUnixMs: > 0 } =>
                $"The old copy of {volume.Id} on {volume.Node} expires at {Words.At(volume.ExpiresUnixMs)}.",
            { Move.Record: { Phase: not MovePhase.Done } move } when move.IsUnderWay() || IsRecent(move) =>
                $"{volume.Id} {VolumeMoves.Describe(volume.Move)}.",
            _ => null,
        };

    private static bool IsRecent(VolumeMove move) =>
        DateTimeOffset.UtcNow.AddDays(-1).ToUnixTimeMilliseconds() < move.EndedUnixMs;

    private static void WriteRemoved(Terminal terminal, VolumeState volume) =>
        terminal.Out.WriteLine(
            new Cell(
                volume.Path.Length > 0
                    ? $"Deleted {volume.Id} on {volume.Node}."
                    : $"{volume.Id} is no longer bound to {volume.Node}."
            ).Text
        );
}
