using System.CommandLine;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux ps</c>: the instances that Crux runs.</summary>
internal static class PsCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string?>("SERVICE")
        {
            Description = "Only this service or instance",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var node = new Option<string?>("--node") { Description = "Only this node", HelpName = "NODE" };
        var all = new Option<bool>("--all", "-a") { Description = "Also the instances that were stopped recently" };
        var instances = new Option<bool>("--instances", "-i")
        {
            Description = $"A line for each instance, even if there are more than {SummaryText.MaxInstances}",
        };
        var watch = new Option<bool>("--watch", "-w")
        {
            Description = "Show it again whenever it changes, until Ctrl-C",
        };
        var command = new TaughtCommand(
            "ps",
            "Lists the instances that Crux runs, with node, state and ports.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { service },
            Options = { node, all, instances, watch },
            Examples =
            [
                ("crux ps", "of the whole flock; a large one is summarized"),
                ("crux ps web1 --watch", "follow an update"),
                ("crux ps web1 --json | jq '.instances[].ports'", "for a script"),
            ],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, parsed) = (client.Run, client.Run.Parsed);
                var (name, index) = InstanceChoice.Split(parsed.GetValue(service) ?? "");
                var request = new StateRequest
                {
                    Service = name,
                    Node = parsed.GetValue(node) ?? "",
                    IncludeStopped = parsed.GetValue(all),
                };
                if (index is not null)
                    request.Index = index.Value;
                await NodeNames.DemandUnambiguousAsync(client.Node, [request.Node], stop);
                if (parsed.GetValue(watch))
                    return await run.FollowAsync(end => new AnswerWatch(run, options).RunAsync(AnswerAsync, end), stop);
                await AnswerAsync(run, stop);
                return ExitCode.Ok;

                Task AnswerAsync(CommandRun to, CancellationToken end) =>
                    to.IsJson
                        ? PsJsonStream.WriteAsync(to.Terminal.Out, client.ReadStateAsync(request, end))
                        : ShowAsync(new PlacementClient(to, client.Node), request, parsed.GetValue(instances), end);
            }));
        return command;
    }

    private static async Task ShowAsync(
        PlacementClient client,
        StateRequest request,
        bool showsEach,
        CancellationToken cancellationToken
    )
    {
        var run = client.Run;
        var isWholeFlock = request.Service.Length + request.Node.Length == 0;
        if (isWholeFlock && !showsEach)
            request.SummarizeAbove = SummaryText.MaxInstances;
        var state = await client.GetStateAsync(request, cancellationToken);
        var isSummary = SummaryText.IsAbridged(state);
        if (isSummary)
            SummaryTables.Write(run.Terminal, state);
        else if (state.Instances.Count == 0)
            run.Terminal.Out.WriteLine(isWholeFlock ? "No instance is running." : "No instance matches.");
        else
            PlacementTables.WriteInstances(run.Terminal, state.Instances);

        var warnings = new PsWarnings();
        warnings.Add(state);
        foreach (var warning in warnings.List(isBounded: !showsEach))
            run.Warn(warning);
        if (
            request.Service.Length > 0
            && state is { Services.Count: 0, Instances.Count: 0, Unavailable: "", Unplanned: 0 }
        )
            run.Warn($"No applied list runs '{request.Service}'. 'crux lists' shows what they run.");
        if (isSummary)
            run.Terminal.Out.WriteLine($"'crux ps --instances' lists all {state.Total.Instances} instances.");
    }
}
