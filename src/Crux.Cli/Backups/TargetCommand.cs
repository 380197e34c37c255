using System.CommandLine;
using Crux.Backups;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Backups;

namespace Crux.Cli.Backups;

/// <summary><c>crux backup target</c> and <c>crux backup password</c>.</summary>
internal static class TargetCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var remove = new TaughtCommand(
            "rm",
            "Stops all backups, and deletes the bucket's keys from the flock. The bucket stays as it is."
        )
        {
            Examples = [("crux backup target rm", "until a target is set again")],
        };
        remove
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(BackupTargets.RemoveAsync, (screen, _, _) => screen.Out.WriteLine("No backup target is set."));
        var claim = new TaughtCommand("claim", "Lets a restored site write to the target. Until then it only reads it.")
        {
            Examples = [("crux backup target claim", "when this flock replaces the original, and not for a trial")],
        };
        claim.Reads(terminal, options, _ => default(NoRequest)).Answers(BackupTargets.ClaimAsync, JsonOf, Write);
        return new TaughtCommand("target", "Says where backups go.") { CreateSet(terminal, options), claim, remove };
    }

    public static Command CreatePassword(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "password",
            "Prints the repository's password, for plain restic. Needs the root key, and no node."
        )
        {
            Examples = [("crux backup password --operator-key prod.operator", "as restic's --password-command")],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .WithoutNode()
            .Answers(BackupTargets.GetPasswordAsync, (screen, _, answer) => screen.Out.WriteLine(answer.Password));
        return command;
    }

    private static TaughtCommand CreateSet(Terminal terminal, GlobalOptions options)
    {
        var place = new TargetOptions();
        var every = new Option<string>("--every")
        {
            Description = "When the site and its data are backed up",
            HelpName = "CRON",
            DefaultValueFactory = _ => BackupTargets.DefaultSchedule,
        };
        var zone = new Option<string>("--zone")
        {
            Description = "The time zone of --every",
            HelpName = "NAME",
            DefaultValueFactory = _ => "UTC",
        };
        var keep = new Option<int>("--keep")
        {
            Description = "How many scheduled snapshots of each stay",
            HelpName = "N",
            DefaultValueFactory = _ => BackupTargets.DefaultKeep,
        };
        var command = new TaughtCommand(
            "set",
            "Sets the bucket or directory of all backups, and their schedule. Needs the root key."
        )
        {
            Arguments = { place.Url },
            Options = { place.Region, every, zone, keep },
            Examples =
            [
                (
                    "crux backup target set https://s3.example/backups/prod",
                    "with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY set"
                ),
                ("crux backup target set /srv/backups --every '0 * * * *' --keep 48", "a network file system"),
            ],
        };
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new TargetSetting(
                place.Read(values),
                values.Get(every)!,
                values.Get(zone)!,
                values.Get(keep)
            ))
            .Answers(BackupTargets.SetAsync, JsonOf, Write);
        return command;
    }

    private static TargetJson JsonOf(BackupState state) => new(state.Target?.Repository);

    private static void Write<TRequest>(Terminal terminal, TRequest _, BackupState state) =>
        terminal.Out.WriteLine(
            state.IsUnclaimed
                ? $"{state.Target?.Repository} has the backups of another flock."
                : $"Backups go to {state.Target?.Repository}. Take the first with 'crux backup now'."
        );
}
