using System.CommandLine;
using Crux.Cli.Text;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Cli.Placement;

/// <summary><c>crux why</c>: how a service's nodes were chosen, and what keeps it from serving.</summary>
internal static class WhyCommand
{
    private const int MaxExitsShown = 3,
        MaxOutOfPlaceShown = 5,
        MaxKernelActionsShown = 5;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = ChangeCommands.ServiceArgument();
        var command = new TaughtCommand(
            "why",
            "Explains where a service runs, or why it doesn't.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { name },
            Examples = [("crux why web1", "how many nodes each rule removed")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, wanted) = (client.Run, client.Run.Parsed.GetValue(name)!);
                var state = await client.GetStateAsync(new StateRequest { Service = wanted }, stop);
                if (state.Unavailable.Length > 0)
                    throw new Failure(ExitCode.Refused, state.Unavailable);
                PlacementText.DemandPlanned(state, wanted);
                if (wanted == "ingress" && state.Services.Count == 0)
                    return await Ingress.IngressCommand.ShowAsync(client, stop);
                var service = state.Services.FirstOrDefault()
                    ?? throw new Failure(ExitCode.No, DescribeUnlisted(wanted, state));
                var routes = await Ingress.RouteText.FindAsync(client, service.Name, stop);
                run.Answer(
                    () =>
                        new ExplanationJson(
                            service.Name,
                            service.List,
                            service.Instance,
                            service.Statement,
                            service.Wanted,
                            service.Ready,
                            service.Unplaced,
                            state.Nodes,
                            RuleEffectJson.Of(service.Rules),
                            service.WaitsFor,
                            service.Refusal,
                            InstanceJson.Of(state.Instances),
                            new(service.EnvoyValues),
                            [.. service.Healing]
                        ),
                    screen => Write(screen, state, service, [.. routes?.Routes ?? []])
                );
                Ingress.RouteText.Warn(run, routes);
                if (service.Ready < service.Wanted)
                    await Backups.BackupText.WarnOfLostVolumesAsync(new(run, client.Node, stop), service.Name);
                run.Warn(state.Holding);
                PlacementText.WarnOfProctor(run, state);
                foreach (
                    var instance in PlacementText
                        .InOrder(state.Instances)
                        .Where(it => it.OutOfPlace.Length > 0)
                        .Take(MaxOutOfPlaceShown)
                )
                    run.Warn(PlacementText.OutOfPlace(instance));
                WarnOfKernel(run, state);
                run.Warn(RolloutText.Refusal(service) ?? "");
                return ExitCode.Ok;
            }));
        return command;
    }

    private static void WarnOfKernel(CommandRun run, PlacementState state)
    {
        var actions = PlacementText
            .InOrder(state.Instances)
            .SelectMany(instance =>
                instance.Status.KernelActions.Select(action => (Instance: instance, Action: action))
            )
            .OrderBy(it => (!it.Action.Recent, it.Action.Kind))
            .ToList();
        foreach (var (instance, action) in actions.Take(MaxKernelActionsShown))
            run.Warn(PlacementText.Describe(instance, action));
        if (actions.Count > MaxKernelActionsShown)
            run.Warn(
                $"The kernel has enforced a limit in {PlacementText.Count(actions.Count - MaxKernelActionsShown, "more case")}. The JSON has all."
            );
    }

    private static string DescribeUnlisted(string name, PlacementState state) =>
        state is { Hold: not null, Instances.Count: > 0 }
            ? $"No applied list runs '{name}'. Its instances keep running during the hold; 'crux hold' shows what a release would stop."
            : $"No applied list runs '{name}'. 'crux lists' shows what they run.";

    private static void WriteSummary(Terminal terminal, PlacementState state, ServiceState service)
    {
        var summary = new PlacementState { Services = { service }, Instances = { state.Instances } };
        InstanceSummary.Ensure(summary, new StateRequest { SummarizeAbove = SummaryText.MaxInstances });
        SummaryText.Write(terminal, summary);
        terminal.Out.WriteLine(new Cell($"'crux ps {service.Name}' lists all {state.Instances.Count} instances.").Text);
    }

    private static void Write(
        Terminal terminal,
        PlacementState state,
        ServiceState service,
        List<Crux.Ingress.RouteState> routes
    )
    {
        Write(terminal, state, service);
        if (routes.Count == 0)
            return;
        terminal.Out.WriteLine();
        Ingress.RouteText.WriteRoutes(terminal, routes);
    }

    private static void Write(Terminal terminal, PlacementState state, ServiceState service)
    {
        terminal.Out.WriteLine(
            new Cell($"{service.Statement}    (list '{service.List}', runs {service.Instance})", Tone.Strong).For(
                terminal
            )
        );
        var unplaced = service.Unplaced > 0 ? $"; no node can take {service.Unplaced}" : "";
        // They are not among the ready ones, although they may serve.
        var strays = state.Instances.Count(instance => instance.OutOfPlace.Length > 0);
        var outOfPlace = strays > 0 ? $"; {strays} more running out of place" : "";
        var waiting = state.Instances.Count(instance =>
            instance is { Outdated: true, OutOfPlace: "", State: InstanceStates.Serving }
        );
        var outdated = waiting > 0 ? $"; {waiting} more serving until replaced" : "";
        terminal.Out.WriteLine(
            service is { Job: not null, Wanted: 0 }
                ? $"It is a job, and needs no instance now. See 'crux jobs {service.Name}'.\n"
                : $"{service.Ready} of {service.Wanted} {(service.Job is null ? "serving" : "finished")}{unplaced}{outOfPlace}{outdated}.\n"
        );
        var left = (int)state.Nodes;
        var table = new TextTable("REMOVED", "LEFT", "RULE");
        table.Add("", $"{left}", "all nodes");
        foreach (var rule in service.Rules)
            table.Add($"{rule.Removed}", $"{left = Math.Max(0, left - rule.Removed)}", rule.Rule);
        table.Write(terminal);
        foreach (var (key, value) in service.EnvoyValues)
            terminal.Out.WriteLine(new Cell($"Its envoy has set {key}={value}").Text);
        if (service.WaitsFor.Length > 0)
            terminal.Out.WriteLine("\n" + new Cell($"It waits for {service.WaitsFor.TrimEnd('.')}.").Text);
        else if (service is { Refusal.Length: > 0, Unplaced: 0 })
            terminal.Out.WriteLine("\n" + new Cell($"A node refused it: {service.Refusal}").Text);
        if (service.Healing.Count > 0)
            terminal.Out.WriteLine("\n" + string.Join('\n', service.Healing.Select(note => new Cell(note).Text)));
        if (state.Instances.Count == 0)
            return;
        terminal.Out.WriteLine();
        if (state.Instances.Count > SummaryText.MaxInstances)
            WriteSummary(terminal, state, service);
        else
            PlacementText.WriteInstances(terminal, state.Instances);
        foreach (
            var instance in PlacementText
                .InOrder(state.Instances)
                .Where(instance => instance.Status.LastExit.Length > 0)
                .Take(MaxExitsShown)
        )
        {
            terminal.Out.WriteLine();
            PlacementText.WriteLastExit(terminal.Out, instance);
        }
    }
}
