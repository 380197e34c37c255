using System.CommandLine;
using Crux.Cli.Overlay;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Overlay;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary>The subcommands of <c>crux update</c>, which inspect and steer a rollout.</summary>
internal static class UpdateVerbs
{
    public static IEnumerable<Command> Create(Terminal terminal, GlobalOptions options) =>
        [
            CreateStatus(terminal, options),
            CreateControl(
                terminal,
                options,
                "pause",
                "Starts no further wave of an update.",
                "a failure still reverts it"
            ),
            CreateControl(
                terminal,
                options,
                "resume",
                "Continues a paused or halted update.",
                "with --wait, until it is done"
            ),
            CreateControl(
                terminal,
                options,
                "promote",
                "Ends the trial of a canary or a wave now.",
                "the next wave starts"
            ),
            CreateControl(
                terminal,
                options,
                "revert",
                "Goes back to the version before an update.",
                "during the update, or after it"
            ),
            CreateHistory(terminal, options),
        ];

    private static TaughtCommand CreateStatus(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string?>("SERVICE")
        {
            Description = "A service, or 'fulcrum'. Default: one line for each service",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var waiting = new WaitOptions("the update is done");
        var command = new TaughtCommand("status", "Shows how far an update is.", Traits.OnlyReads)
        {
            Arguments = { name },
            Examples = [("crux update status web1 --wait", "follow one that is under way")],
        };
        waiting.AddTo(command);
        command
            .Reads(terminal, options, values => new ServiceRequest(values.Get(name) ?? "", waiting.Read(values)))
            .Answers(
                (session, request, stop) => FulcrumUpdate.StatusAsync(session, request.Wait, stop),
                FulcrumUpdateJson.Of,
                (screen, _, status) => OverlayTables.Write(screen, status),
                when: IsFulcrum
            )
            .AnswersChange(Rollouts.AwaitAsync, when: request => request.Wait.IsAsked)
            .Answers(
                (session, request, stop) => Rollouts.ShowAsync(session, request.Name, stop),
                status => new UpdatesJson(
                    status.Services.ConvertAll(service => UpdateJson.Of(service, status.LastOutput))
                ),
                WriteStatus
            );
        return command;
    }

    private static TaughtCommand CreateControl(
        Terminal terminal,
        GlobalOptions options,
        string action,
        string description,
        string purpose
    )
    {
        var (name, waiting) = (
            ChangeCommands.ServiceArgument(),
            new WaitOptions(action == "revert" ? "the earlier version is back" : "the update is done", mayForce: true)
        );
        var ifState = new Option<string?>("--if-state")
        {
            Description =
                $"Only if it is still the {(action == "promote" ? "wave" : "update")} that had this stateId in 'crux update status --json'",
            HelpName = "ID",
        };
        var command = new TaughtCommand(action, description, Traits.ChangesNamed)
        {
            Arguments = { name },
            Options = { ifState },
            Examples = [($"crux update {action} web1", purpose)],
        };
        var olderImage = ChangeFlags.OlderImage;
        var oldSecrets = ChangeFlags.OldSecrets;
        if (action == "revert")
        {
            command.Add(olderImage);
            command.Add(oldSecrets);
        }
        if (action != "pause")
            waiting.AddTo(command);
        var binding = command.Reads(terminal, options, values =>
            values.Has(ifState) && values.Get(name) == FulcrumUpdate.Name
                ? throw Values.Misuse("An update of fulcrum has no stateId for --if-state")
                : new RolloutControlRequest(
                    values.GetNonEmpty(name)!,
                    action,
                    action == "pause" ? WaitChoice.None : waiting.Read(values),
                    values.GetNonEmpty(ifState) ?? ""
                )
                {
                    OlderImage = action == "revert" && values.Get(olderImage),
                    OldSecrets = action == "revert" && values.Get(oldSecrets),
                }
        );
        AddFulcrumForm(binding, action);
        binding.AnswersChange(Rollouts.ControlAsync);
        return command;
    }

    private static TaughtCommand CreateHistory(Terminal terminal, GlobalOptions options)
    {
        var name = ChangeCommands.ServiceArgument();
        var command = new TaughtCommand(
            "history",
            "Lists a service's last updates, and how they ended.",
            Traits.OnlyReads
        )
        {
            Arguments = { name },
            Examples = [("crux update history web1", "the newest first")],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(name)!)
            .Answers(
                (session, _, stop) => FulcrumUpdate.HistoryAsync(session, default, stop),
                (screen, _, history) => OverlayTables.WriteHistory(screen, history.Updates),
                when: service => service == FulcrumUpdate.Name
            )
            .Answers(
                Rollouts.ListHistoryAsync,
                rows => new UpdatesJson(rows.ConvertAll(row => UpdateJson.Of(row.Name, row.State, row.Summary))),
                (screen, _, rows) => RolloutTables.WriteTable(screen, rows)
            );
        return command;
    }

    private static bool IsFulcrum(ServiceRequest request) => request.Name == FulcrumUpdate.Name;

    private static void AddFulcrumForm(Binding<RolloutControlRequest> binding, string action)
    {
        if (action == "pause")
            binding.Answers(
                (session, _, stop) => FulcrumUpdate.PauseAsync(session, default, stop),
                FulcrumUpdateJson.Of,
                (screen, _, _) =>
                    screen.Out.WriteLine(
                        "Paused; a node that is restarting finishes. Continue with 'crux update resume fulcrum'."
                    ),
                when: request => request.Service == FulcrumUpdate.Name
            );
        else if (action is "resume" or "revert")
            binding.Answers(
                (session, request, stop) =>
                    action == "resume"
                        ? FulcrumUpdate.ResumeAsync(session, request.Wait, stop)
                        : FulcrumUpdate.RevertAsync(session, request.Wait, stop),
                FulcrumUpdateJson.Of,
                (screen, request, status) => OverlayTables.WriteAfterWait(screen, request.Wait, status),
                when: request => request.Service == FulcrumUpdate.Name
            );
    }

    private static void WriteStatus(Terminal terminal, ServiceRequest request, RolloutOverview status)
    {
        if (request.Name.Length == 0)
            RolloutTables.WriteTable(
                terminal,
                status.Services.Select(service => (service.Name, service.Rollout.State, service.Rollout.Summary))
            );
        else
            RolloutTables.Write(terminal, status.Services[0], status.LastOutput);
    }
}
