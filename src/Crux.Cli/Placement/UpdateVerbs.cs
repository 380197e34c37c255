using System.CommandLine;
using Crux.Cli.Overlay;
using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Rollouts;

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
                "a failure still reverts it",
                "is paused"
            ),
            CreateControl(
                terminal,
                options,
                "resume",
                "Continues a paused update.",
                "with --wait, until it is done",
                "goes on"
            ),
            CreateControl(
                terminal,
                options,
                "promote",
                "Ends the trial of a canary or a wave now.",
                "the next wave starts",
                "goes on to its next wave"
            ),
            CreateControl(
                terminal,
                options,
                "revert",
                "Goes back to the version before an update.",
                "during the update, or after it",
                "is being reverted"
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
        var waiting = new Waiting("the update is done");
        var command = new TaughtCommand("status", "Shows how far an update is.", Traits.OnlyReads)
        {
            Arguments = { name },
            Examples = [("crux update status web1 --wait", "follow one that is under way")],
        };
        waiting.AddTo(command);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, wanted) = (client.Run, client.Run.Parsed.GetValue(name) ?? "");
                if (wanted == FulcrumUpdate.Name)
                    return await FulcrumUpdate.StatusAsync(run, client.Node, waiting.LimitOf(run), stop);
                if (waiting.IsAsked(run))
                {
                    // The store's revision, so that a manifest or a publication of a moment ago is included.
                    var reply =
                        wanted.Length > 0
                            ? await client.Calls.GetRevisionAsync(
                                new NameRequest { Name = wanted },
                                client.Options(stop)
                            )
                            : throw new Failure(ExitCode.Usage, "--wait needs the name of a service.");
                    return await waiting.FinishAsync(
                        client,
                        reply,
                        $"Waiting for {wanted}.",
                        waits: true,
                        new StateRequest { Service = wanted },
                        new RolloutWait(isRevertWanted: false).OfUpdate,
                        stop
                    );
                }
                var services = await ReadAsync(client, wanted, stop);
                var output = wanted.Length > 0 ? await RolloutText.ReadLastOutputAsync(client, services[0], stop) : "";
                run.Answer(
                    () => new UpdatesJson([.. services.Select(service => UpdateJson.Of(service, output))]),
                    screen =>
                    {
                        if (wanted.Length == 0)
                            RolloutText.WriteTable(
                                screen,
                                services.Select(service =>
                                    (service.Name, service.Rollout.State, service.Rollout.Summary)
                                )
                            );
                        else
                            RolloutText.Write(screen, services[0], output);
                    }
                );
                services.ForEach(service => run.Warn(RolloutText.Refusal(service) ?? ""));
                return ExitCode.Ok;
            }));
        return command;
    }

    private static TaughtCommand CreateControl(
        Terminal terminal,
        GlobalOptions options,
        string action,
        string description,
        string purpose,
        string result
    )
    {
        var (name, waiting) = (
            ChangeCommands.ServiceArgument(),
            new Waiting(action == "revert" ? "the earlier version is back" : "the update is done", mayForce: true)
        );
        var command = new TaughtCommand(action, description, Traits.ChangesNamed)
        {
            Arguments = { name },
            Examples = [($"crux update {action} web1", purpose)],
        };
        if (action != "pause")
            waiting.AddTo(command);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, wanted, keyPath) = (
                    client.Run,
                    client.Run.Parsed.GetValue(name)!,
                    client.Run.Parsed.GetValue(options.OperatorKey)
                );
                if (wanted == FulcrumUpdate.Name)
                {
                    return await (
                        action switch
                        {
                            "pause" => FulcrumUpdate.PauseAsync(run, client.Node, stop),
                            "resume" => FulcrumUpdate.ResumeAsync(
                                run,
                                client.Node,
                                keyPath,
                                waiting.LimitOf(run),
                                stop
                            ),
                            "revert" => FulcrumUpdate.RevertAsync(
                                run,
                                client.Node,
                                keyPath,
                                waiting.LimitOf(run),
                                stop
                            ),
                            _ => throw new Failure(
                                ExitCode.Usage,
                                "An update of fulcrum has no canary to promote. See 'crux update status fulcrum'."
                            ),
                        }
                    );
                }
                var reply = await client.Calls.ControlRolloutAsync(
                    new ControlRequest { Service = wanted, Action = action },
                    client.Options(stop)
                );
                var done =
                    reply.Changed || action != "revert"
                        ? $"The update of {wanted} {result}."
                        : $"The last update of {wanted} was already reverted.";
                return await waiting.FinishAsync(
                    client,
                    reply,
                    done,
                    waiting.IsAsked(run),
                    new StateRequest { Service = wanted },
                    new RolloutWait(isRevertWanted: action == "revert").OfUpdate,
                    stop
                );
            }));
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
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                if (client.Run.Parsed.GetValue(name) == FulcrumUpdate.Name)
                    return await FulcrumUpdate.HistoryAsync(client.Run, client.Node, stop);
                var service = (await ReadAsync(client, client.Run.Parsed.GetValue(name)!, stop))[0];
                var rows = service
                    .Rollout.History.Select(past => (service.Name, State: RolloutStates.Of(past.Phase), Summary: past))
                    .Prepend((service.Name, service.Rollout.State, service.Rollout.Summary))
                    .ToList();
                client.Run.Answer(
                    () => new UpdatesJson([.. rows.Select(row => UpdateJson.Of(row.Name, row.State, row.Summary))]),
                    screen => RolloutText.WriteTable(screen, rows)
                );
                return ExitCode.Ok;
            }));
        return command;
    }

    private static async Task<List<ServiceState>> ReadAsync(
        PlacementClient client,
        string name,
        CancellationToken cancellationToken
    )
    {
        var state = await client.GetStateAsync(
            new StateRequest { Service = name, OmitInstances = true },
            cancellationToken
        );
        if (state.Unavailable.Length > 0)
            throw new Failure(ExitCode.Refused, state.Unavailable);
        PlacementText.DemandPlanned(state, name);
        client.Run.Warn(state.Holding);
        var services = state.Services.Where(service => service.Rollout is not null).ToList();
        return services.Count > 0 || name.Length == 0
            ? services
            : throw new Failure(
                ExitCode.No,
                state.Services is [{ Job: not null }]
                    ? $"{name} is a job, which has no rollout. See 'crux jobs {name}'."
                    : $"No applied list runs '{name}'. 'crux lists' shows what they run."
            );
    }
}
