using System.CommandLine;
using System.Diagnostics;
using Crux.Cli.Text;
using Crux.Intent;
using Crux.Launcher.Disks;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Cli.Placement;

/// <summary><c>crux volume</c>, with <c>ls</c> and <c>rm</c>.</summary>
internal static class VolumeCommand
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100),
        ReportLimit = TimeSpan.FromSeconds(30);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var list = new TaughtCommand(
            "ls",
            "Lists the volumes and the writable mounts, each with its node.",
            Traits.OnlyReads
        )
        {
            Examples = [("crux volume ls", "also those that no list uses any more")],
        };
        list.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var volumes = (await ReadAsync(client, stop))
                    .Volumes.OrderBy(volume => volume.Id, NaturalOrder.Instance)
                    .ToList();
                client.Run.Answer(() => JsonOf(volumes), screen => Write(screen, volumes));
                return ExitCode.Ok;
            }));
        var id = UnsetVariable.Refuse(
            new Argument<string>("VOLUME") { Description = "As 'crux volume ls' shows it: db1.0.data" }
        );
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
        remove.SetAction(PlacementClient.Action(terminal, options, (client, stop) =>
            {
                var parsed = client.Run.Parsed;
                return RemoveAsync(
                    client,
                    new(parsed.GetValue(id)!, parsed.GetValue(node), parsed.GetValue(lost), parsed.GetValue(useOrphan)),
                    parsed.GetValue(options.OperatorKey)!,
                    stop
                );
            }));
        var command = new TaughtCommand(
            "volume",
            "Lists, moves, backs up and deletes the volumes of instances.",
            Traits.InHorde
        )
        {
            Subcommands = { list, VolumeMoveCommand.Create(terminal, options), remove },
            Examples = [("crux volume ls", "where the data is")],
        };
        Backups.VolumeSnapshotCommands.Create(terminal, options).ToList().ForEach(command.Add);
        return command;
    }

    private static async Task<int> RemoveAsync(
        PlacementClient client,
        VolumeRemoval removal,
        string keyPath,
        CancellationToken cancellationToken
    )
    {
        var (id, volume) = (removal.Id, removal.Choose((await ReadAsync(client, cancellationToken)).Volumes));
        if (volume.Path.Length > 0)
            await SignedCall.RunAsync(
                client,
                keyPath,
                new NodeCommand { NodeId = volume.NodeId, RemoveVolume = client.Node.Qualify(id) },
                Stream.Null,
                _ => { },
                cancellationToken
            );
        // Proctor would bind it again for as long as the node's last report has it.
        await UntilAsync(
            state => !state.Volumes.Any(it => (it.Id, it.NodeId) == (id, volume.NodeId) && it.Path.Length > 0),
            $"{volume.Node} still reports {id}. See 'crux volume ls', and repeat the command."
        );
        if (volume.State != VolumeStates.Orphaned)
        {
            var released = await client.Calls.ReleaseVolumeAsync(
                new NameRequest { Name = id },
                client.Options(cancellationToken)
            );
            // 'crux volume ls' asks proctor, which learns of the write a moment later.
            await UntilAsync(
                state => state.Revision >= released.Revision,
                $"{id} is released, but proctor has not seen that yet. See 'crux volume ls'."
            );
        }
        client.Run.Answer(
            () => JsonOf([volume]),
            screen =>
                screen.Out.WriteLine(
                    new Cell(
                        volume.Path.Length > 0
                            ? $"Deleted {id} on {volume.Node}."
                            : $"{id} is no longer bound to {volume.Node}."
                    ).Text
                )
        );
        return ExitCode.Ok;

        async Task UntilAsync(Func<PlacementState, bool> holds, string otherwise)
        {
            for (
                var watch = Stopwatch.StartNew();
                !holds(await ReadAsync(client, cancellationToken));
                await Task.Delay(LookPeriod, cancellationToken)
            )
            {
                if (watch.Elapsed > ReportLimit)
                    throw new Failure(ExitCode.Timeout, otherwise);
            }
        }
    }

    private static async Task<PlacementState> ReadAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        var request = new StateRequest { IncludeVolumes = true, OnlySummary = true };
        var state = await client.GetStateAsync(request, cancellationToken);
        return state.Unavailable.Length > 0 ? throw new Failure(ExitCode.Refused, state.Unavailable) : state;
    }

    private static VolumesJson JsonOf(List<VolumeState> volumes) => new(volumes.ConvertAll(VolumesJson.Volume.Of));

    private static void Write(Terminal terminal, List<VolumeState> volumes)
    {
        var table = new TextTable("VOLUME", "NODE", "STATE", "SIZE", "PATH");
        foreach (var it in volumes.Select(VolumesJson.Volume.Of))
        {
            var state = new Cell(it.State, it.State == VolumeStates.InUse ? Tone.Good : Tone.Warn);
            table.Add(
                new Cell(it.Id, Tone.Strong),
                it.Node,
                state,
                it.Bytes is { } bytes ? DiskText.Size(bytes) : "-",
                it.Path
            );
        }
        if (volumes.Count == 0)
            terminal.Out.WriteLine("There is no volume.");
        else
            table.Write(terminal);
        foreach (var note in volumes.Select(NoteOf).OfType<string>())
            terminal.Out.WriteLine(new Cell(note).Text);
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
}
