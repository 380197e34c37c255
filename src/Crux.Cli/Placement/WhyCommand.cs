using System.CommandLine;
using Crux.Cli.Ingress;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Ingress;
using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Cli.Placement;

/// <summary><c>crux why</c>: how a service's nodes were chosen, and what keeps it from serving.</summary>
internal static class WhyCommand
{
    private const int MaxExitsShown = 3;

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
        command.Reads(terminal, options, values => values.GetNonEmpty(name)!).Replies<ExplanationJson>(AnswerAsync);
        return command;
    }

    private static async Task<int> AnswerAsync(
        Session session,
        string name,
        IReply reply,
        CancellationToken cancellationToken
    )
    {
        var ((state, service, routes), code, _) = await Explanations.ExplainAsync(session, name, cancellationToken);
        if (service is null)
            reply.Answer(() => RoutesJson.Of(routes!), screen => IngressCommand.Write(screen, routes!));
        else
            reply.Answer(
                () => ExplanationJson.Of(state, service),
                screen => Write(screen, state, service, [.. routes?.Routes ?? []])
            );
        return code;
    }

    private static void WriteLoad(Terminal terminal, ServiceState service)
    {
        if (LoadText.Explain(service).ToList() is [_, ..] sentences)
            terminal.Out.WriteLine(string.Join('\n', sentences.Select(it => new Cell(it).Text)) + "\n");
        if (service.Load.Decisions.Count == 0)
            return;
        var table = new TextTable("TIME", "COUNT", "REASON");
        foreach (var decision in service.Load.Decisions.Reverse())
            table.Add(Words.At(decision.UnixMs), LoadText.Describe(decision), decision.Reason);
        table.Write(terminal);
        terminal.Out.WriteLine();
    }

    private static void WriteSummary(Terminal terminal, PlacementState state, ServiceState service)
    {
        var summary = new PlacementState { Services = { service }, Instances = { state.Instances } };
        InstanceSummary.Ensure(summary, new StateRequest { SummarizeAbove = SummaryText.MaxInstances });
        SummaryTables.Write(terminal, summary);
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
        RouteTables.WriteRoutes(terminal, routes);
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
            : service.Load?.Asleep == true ? "It is asleep. The next request through a route wakes it.\n"
            : $"{service.Ready} of {service.Wanted} {(service.Job is null ? "serving" : "finished")}{unplaced}{outOfPlace}{outdated}.\n"
        );
        if (service.Load is not null)
            WriteLoad(terminal, service);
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
            PlacementTables.WriteInstances(terminal, state.Instances);
        foreach (
            var instance in PlacementText
                .InOrder(state.Instances)
                .Where(instance => instance.Status.LastExit.Length > 0)
                .Take(MaxExitsShown)
        )
        {
            terminal.Out.WriteLine();
            PlacementTables.WriteLastExit(terminal.Out, instance);
        }
    }
}
