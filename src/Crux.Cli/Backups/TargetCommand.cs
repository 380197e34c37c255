using System.CommandLine;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Cli.Info;
using Crux.Cli.Manifests;
using Crux.Khan.Model;

namespace Crux.Cli.Backups;

/// <summary><c>crux backup target</c> and <c>crux backup password</c>.</summary>
internal static class TargetCommand
{
    public const string DefaultSchedule = "0 4 * * *";
    public const int DefaultKeep = 14;

    private const int MaxKeep = 1_000;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var remove = new TaughtCommand(
            "rm",
            "Stops all backups, and deletes the bucket's keys from the flock. The bucket stays as it is."
        )
        {
            Examples = [("crux backup target rm", "until a target is set again")],
        }.ForBackups(terminal, options, async client =>
        {
            await client.RunAsync(new() { RemoveTarget = true });
            client.Run.Answer(() => new TargetJson(null), screen => screen.Out.WriteLine("No backup target is set."));
            return ExitCode.Ok;
        });
        var claim = new TaughtCommand("claim", "Lets a restored site write to the target. Until then it only reads it.")
        {
            Examples = [("crux backup target claim", "when this flock replaces the original, and not for a trial")],
        }.ForBackups(terminal, options, ClaimAsync);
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
        }.Signing(options);
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.GuardAsync(_ => Task.FromResult(Print(run, parsed.GetValue(options.OperatorKey)!)), token);
            }
        );
        return command;
    }

    private static async Task<int> ClaimAsync(BackupClient client)
    {
        await client.RunAsync(new() { ClaimTarget = true });
        return await AnswerAsync(client);
    }

    private static async Task<int> AnswerAsync(BackupClient client)
    {
        var state = await client.GetStateAsync();
        var repository = state.Target?.Repository;
        var text = state.IsUnclaimed
            ? $"{repository} has the backups of another flock."
            : $"Backups go to {repository}. Take the first with 'crux backup now'.";
        client.Run.Answer(() => new TargetJson(repository), screen => screen.Out.WriteLine(text));
        if (state.IsUnclaimed)
            client.Run.Warn($"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
        return ExitCode.Ok;
    }

    private static int Print(CommandRun run, string keyPath)
    {
        using var root = OperatorOrders.Read(keyPath);
        var password = TargetRules.PasswordOf(root);
        run.Answer(() => new PasswordJson(password), screen => screen.Out.WriteLine(password));
        return ExitCode.Ok;
    }

    private static Command CreateSet(Terminal terminal, GlobalOptions options)
    {
        var place = new TargetOptions();
        var every = new Option<string>("--every")
        {
            Description = "When the site and its data are backed up",
            HelpName = "CRON",
            DefaultValueFactory = _ => DefaultSchedule,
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
            DefaultValueFactory = _ => DefaultKeep,
        };
        return new TaughtCommand(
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
        }
            .Signing(options)
            .ForBackups(terminal, options, async client =>
            {
                var parsed = client.Run.Parsed;
                var schedule = new Schedule(parsed.GetValue(every)!, parsed.GetValue(zone)!);
                if (schedule.FindProblem() is { } problem)
                    throw new Failure(
                        ExitCode.Usage,
                        $"--every is not valid. {problem} Write one such as \"{DefaultSchedule}\"."
                    );
                if (schedule.FindDifferenceFromCron() is { } difference)
                    throw new Failure(ExitCode.Usage, difference);
                if (!TimeZoneInfo.TryFindSystemTimeZoneById(schedule.Zone, out _))
                    throw new Failure(
                        ExitCode.Usage,
                        "This machine has no such time zone. Write one such as Europe/Berlin, or install tzdata."
                    );
                if (parsed.GetValue(keep) is < 1 or > MaxKeep)
                    throw new Failure(ExitCode.Usage, $"--keep is from 1 to {MaxKeep}.");
                using var root = await InfoCommand.ReadRootKeyAsync(
                    client.Node,
                    parsed.GetValue(options.OperatorKey)!,
                    client.Cancellation
                );
                var (target, secrets) = place.Read(client.Run, root);
                target.Schedule = schedule.Cron;
                target.Zone = schedule.Zone;
                target.Keep = parsed.GetValue(keep);
                await TargetOptions.SetAsync(client, root, target, secrets);
                return await AnswerAsync(client);
            });
    }
}
