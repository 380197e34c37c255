using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Intent.Snapshots;
using Crux.Operations.History;
using Crux.Operations.Lists;

namespace Crux.Cli.Placement;

/// <summary><c>crux history</c> and <c>crux rollback</c>: the revisions of a list, and the way back to one.</summary>
internal static class HistoryCommands
{
    public static Command CreateHistory(Terminal terminal, GlobalOptions options)
    {
        var list = ListArgument();
        var number = new Argument<long?>("REVISION")
        {
            Description = "Show only this one, with each changed line",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new TaughtCommand(
            "history",
            "Shows the revisions of a list: who made each and when, its images, and what it changed.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { list, number },
            Examples =
            [
                ("crux history shop", "the last ten revisions"),
                ("crux history shop 7", "all that one has changed"),
            ],
        };
        command
            .Reads(terminal, options, values => new HistoryRequest(values.GetNonEmpty(list)!, values.Get(number)))
            .Answers(
                ListHistories.ShowAsync,
                history => history,
                (screen, request, history) => HistoryText.Write(screen, history, isDetailed: request.Number is not null)
            );
        return command;
    }

    public static Command CreateRollback(Terminal terminal, GlobalOptions options)
    {
        var list = ListArgument();
        var to = new Option<long?>("--to")
        {
            Description =
                "A revision of 'crux history' that is no scale. Default: the last good one before the last change",
            HelpName = "REVISION",
        };
        var keepSecrets = new Option<bool>("--keep-secrets") { Description = "Keep the present secrets" };
        var oldSecrets = ChangeFlags.OldSecrets;
        var reopen = new Option<bool>(Objection.Reopen)
        {
            Description = "Open routes and ports that were guarded or closed since",
        };
        var olderImage = ChangeFlags.OlderImage;
        var dryRun = new Option<bool>("--dry-run") { Description = "Show the plan, and change nothing" };
        var removeOrphans = new Option<bool>(Objection.RemoveOrphans)
        {
            Description = "Stop the services that the revision lacks, even if they have data",
        };
        var (switchVolumes, revision) = (ChangeFlags.SwitchVolumes, ConditionOptions.Revision());
        var waiting = new WaitOptions("everything in the list serves", mayForce: true);
        var command = new TaughtCommand(
            "rollback",
            "Brings back an earlier revision of a list, with its images, files, settings and secrets. Data does not go back.",
            Traits.InHorde | Traits.ChangesNamed,
            checkWith: "crux history LIST"
        )
        {
            Arguments = { list },
            Options =
            {
                to,
                keepSecrets,
                oldSecrets,
                olderImage,
                reopen,
                dryRun,
                options.AllowStop,
                switchVolumes,
                removeOrphans,
                revision,
            },
            Examples =
            [
                ("crux rollback shop --wait", "undo the last deploy"),
                ("crux rollback shop --to 7 --dry-run", "see what would change"),
                ("crux rollback shop --keep-secrets", "a password has changed since"),
                ("crux rollback shop --older-image", "the earlier database can read the present files"),
            ],
        };
        waiting.AddTo(command);
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new RollbackRequest(
                values.GetNonEmpty(list)!,
                values.Get(to),
                values.Get(keepSecrets),
                values.Get(dryRun),
                new(
                    new(values.Get(switchVolumes), values.Get(removeOrphans))
                    {
                        OlderImage = values.Get(olderImage),
                        OldSecrets = values.Get(oldSecrets),
                        Reopen = values.Get(reopen),
                    },
                    new(values.Get(revision)),
                    waiting.Read(values)
                )
            )
            {
                Show = plan => PreviewCommands.Write(terminal, plan),
            })
            .Answers(
                Rollbacks.PlanAsync,
                PlanJson.Of,
                (screen, _, plan) => PreviewCommands.Write(screen, plan),
                when: request => request.IsDryRun
            )
            .AnswersChange(Rollbacks.RollBackAsync);
        return command;
    }

    private static Argument<string> ListArgument() =>
        new("LIST") { Description = "A list's name, its file, or a Compose file" };
}
