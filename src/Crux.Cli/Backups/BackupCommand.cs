using System.CommandLine;
using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Cli.Info;
using Grpc.Core;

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
        var id = UnsetVariable.Refuse(new Argument<string>("ID") { Description = "As 'crux backup ls' shows it" });
        var remove = new TaughtCommand("rm", "Deletes one snapshot from the repository.")
        {
            Arguments = { id },
            Examples = [("crux backup rm 1a2b3c4d", "such as one of a deleted service")],
        };
        return new TaughtCommand("backup", "Backs up the site and its volumes to a bucket, and restores it.")
        {
            TargetCommand.Create(terminal, options),
            now.ForBackups(terminal, options, TakeAllAsync),
            status.ForBackups(terminal, options, ShowAsync),
            list.ForBackups(terminal, options, async client => Answer(client, await client.ListAsync())),
            verify.ForBackups(terminal, options, VerifyAsync),
            SiteRestoreCommand.Create(terminal, options),
            remove.ForBackups(terminal, options, client => RemoveAsync(client, client.Run.Parsed.GetValue(id)!)),
            TargetCommand.CreatePassword(terminal, options),
        };
    }

    public static Command ForBackups(
        this Command command,
        Terminal terminal,
        GlobalOptions options,
        Func<BackupClient, Task<int>> action
    ) => command.Connecting(terminal, options, (run, node, stop) => action(new(run, node, stop)));

    public static int Answer(BackupClient client, List<Snapshot> snapshots)
    {
        BackupText.AnswerWith(client.Run, snapshots);
        return ExitCode.Ok;
    }

    private static async Task<int> TakeAllAsync(BackupClient client)
    {
        var state = await client.GetStateAsync();
        if (state.Target is null)
            throw new Failure(ExitCode.Refused, "No backup target is set. Run 'crux backup target set URL'.");
        if (state.IsUnclaimed)
            throw new Failure(ExitCode.Refused, $"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
        var (taken, failures) = (new List<Snapshot>(), new List<string>());
        foreach (var part in state.Parts.Where(part => part.Schedule.Length > 0))
        {
            try
            {
                taken.Add((await client.RunAsync(new() { Snapshot = part.Subject }, part.Subject)).Snapshot);
            }
            catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
            {
                failures.Add($"No snapshot was taken of {part.Subject}. {problem.Status.Detail}");
            }
        }
        BackupText.AnswerWith(client.Run, taken);
        failures.ForEach(client.Run.Warn);
        if (
            state
                .Parts.Where(part => part.State != PartStates.Unwanted && part.Schedule.Length == 0)
                .Select(it => it.Subject)
                .ToList()
            is [_, ..] left
        )
            client.Run.Warn(
                $"Left out, because no list has their services: {Files.FilesCommand.Brief(left)}. 'crux volume snapshot' takes one."
            );
        if (state.Unprotected.Count > 0)
            client.Run.Warn(
                $"Unprotected: {Files.FilesCommand.Brief([.. state.Unprotected.Select(it => it.Path)])}. See 'crux backup status'."
            );
        return failures.Count == 0 && taken.TrueForAll(it => it.MissingFiles == 0) ? ExitCode.Ok : ExitCode.No;
    }

    private static async Task<int> ShowAsync(BackupClient client)
    {
        var state = await client.GetStateAsync();
        client.Run.Answer(() => BackupStatusJson.Of(state), screen => BackupText.Write(screen, state));
        foreach (var part in state.Parts.Where(part => part is { Note.Length: > 0, Problem: "" }))
            client.Run.Warn(part.Note);
        foreach (var trouble in state.Troubles)
            client.Run.Warn($"{trouble.Text} {trouble.Advice}");
        return state.Target is null || state.Troubles.Count > 0 ? ExitCode.No : ExitCode.Ok;
    }

    private static async Task<int> VerifyAsync(BackupClient client)
    {
        var count = (await client.RunAsync(new() { Verify = true })).Verified;
        client.Run.Answer(
            () => new VerifiedJson(count),
            screen => screen.Out.WriteLine($"All data was read back, and is intact. Snapshots: {count}.")
        );
        return ExitCode.Ok;
    }

    private static async Task<int> RemoveAsync(BackupClient client, string id)
    {
        var removed = (await client.RunAsync(new() { Forget = id })).Snapshot;
        client.Run.Answer(
            () => new SnapshotsJson([SnapshotJson.Of(removed)]),
            screen =>
                screen.Out.WriteLine(
                    new Text.Cell($"Deleted the snapshot {SnapshotList.ShortId(removed)} of {removed.Subject}.").Text
                )
        );
        return ExitCode.Ok;
    }
}
