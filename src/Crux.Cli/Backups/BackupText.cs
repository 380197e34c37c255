using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Cli.Text;
using Crux.Launcher.Disks;
using Grpc.Core;

namespace Crux.Cli.Backups;

/// <summary>How commands show snapshots and the state of backups.</summary>
internal static class BackupText
{
    private const int MaxLostShown = 5;

    public static string AgeOf(long unixMs) =>
        SpanText.Brief(
            TimeSpan.FromSeconds(Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - unixMs) / 1000)
        );

    /// <summary>As in "the snapshot 1a2b3c4d (3h old, 1.2 GiB)".</summary>
    public static string Describe(Snapshot snapshot) =>
        $"the snapshot {SnapshotList.ShortId(snapshot)} ({AgeOf(snapshot.UnixMs)} old, {DiskText.Size(snapshot.Bytes)})";

    public static void AnswerWith(CommandRun run, List<Snapshot> snapshots) =>
        run.Answer(
            () => new SnapshotsJson(snapshots.ConvertAll(SnapshotJson.Of)),
            terminal =>
            {
                var table = new TextTable(
                    "ID",
                    "OF",
                    "VOLUMES",
                    "TAKEN",
                    "AGE",
                    "SIZE",
                    "ADDED",
                    "FROZEN",
                    "NODE",
                    "BY"
                );
                foreach (var it in snapshots)
                {
                    table.Add(
                        new Cell(SnapshotList.ShortId(it), Tone.Strong),
                        it.MissingFiles > 0 ? new Cell($"{it.Subject} (lacks files)", Tone.Warn) : it.Subject,
                        it.Volumes.Count == 0 ? "-" : string.Join(',', it.Volumes),
                        $"{Words.At(it.UnixMs)[..^5]}Z",
                        AgeOf(it.UnixMs),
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
        );

    public static void Write(Terminal terminal, BackupState state)
    {
        var verified = state.VerifiedUnixMs == 0 ? "never verified" : $"verified {AgeOf(state.VerifiedUnixMs)} ago";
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
                part.Newest is null ? "-" : AgeOf(part.Newest.UnixMs),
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

    /// <summary>For <c>crux why</c>: names the newest snapshot of each instance whose volumes are on a node that is away.</summary>
    public static async Task WarnOfLostVolumesAsync(BackupClient client, string service)
    {
        BackupState state;
        try
        {
            state = await client.GetStateAsync();
        }
        catch (RpcException) when (!client.Cancellation.IsCancellationRequested)
        {
            // The node or the leader is of an earlier release.
            return;
        }
        var lost = state.Parts.Where(part =>
            part.NodeIsAway && part.Subject[..part.Subject.LastIndexOf('.')] == service
        );
        foreach (var part in lost.Where(_ => state.Target is not null).Take(MaxLostShown))
        {
            client.Run.Warn(
                part.Newest is null
                    ? $"The volumes of {part.Subject} are on {part.Node}, which is away, and have no snapshot."
                    : $"If {part.Node} is gone for good, the newest data of {part.Subject} is {Describe(part.Newest)}. "
                        + $"Restore it with 'crux volume restore {part.Subject} --lost --to NODE'."
            );
        }
    }
}
