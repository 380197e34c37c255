using System.CommandLine;
using Crux.Intent;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux ps</c>: the instances that Crux runs.</summary>
internal static class PsCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string?>("NAME") { Description = "Only this service", Arity = ArgumentArity.ZeroOrOne };
        var node = new Option<string?>("--node") { Description = "Only this node", HelpName = "NAME" };
        var all = new Option<bool>("--all", "-a") { Description = "Also the instances that were stopped recently" };
        var command = new TaughtCommand("ps", "Lists the instances that Crux runs, with node, state and ports.")
        {
            Arguments = { service },
            Options = { node, all },
            Examples = [("crux ps", "of the whole flock"), ("crux ps web1 --json | jq '.instances[].ports'", "for a script")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
        {
            var (run, parsed) = (client.Run, client.Run.Parsed);
            var request = new StateRequest { Service = parsed.GetValue(service) ?? "", Node = parsed.GetValue(node) ?? "", IncludeStopped = parsed.GetValue(all) };
            var state = await client.GetStateAsync(request, stop);
            run.Answer(() => new PsJson(InstanceJson.Of(state.Instances), state.Unavailable.Length == 0 && state.Holding.Length == 0), screen =>
            {
                if (state.Instances.Count == 0)
                    screen.Out.WriteLine(request.Service.Length + request.Node.Length == 0 ? "No instance is running." : "No instance matches.");
                else
                    PlacementText.WriteInstances(screen, state.Instances);
            });
            Warn(run, state);
            return ExitCode.Ok;
        }));
        return command;
    }

    private static void Warn(CommandRun run, PlacementState state)
    {
        run.Warn(state.Unavailable.Length > 0 ? $"Only this node's instances are shown. {state.Unavailable}" : state.Holding);
        PlacementText.WarnOfProctor(run, state);
        foreach (var (name, count) in state.Instances.Where(it => it.OutOfPlace.Length > 0).CountBy(it => it.Name))
            run.Warn($"{name} has {PlacementText.Count(count, "instance")} out of place. See 'crux why {name}'.");
        foreach (var service in state.Services)
        {
            run.Warn(RolloutText.Refusal(service) ?? "");
            if (service.Rollout?.Summary.Phase is RolloutPhase.Reverting or RolloutPhase.Reverted)
                run.Warn($"The last update of {service.Name} was reverted. See 'crux update status {service.Name}'.");
            if (service.Unplaced > 0)
                run.Warn($"No node can take {service.Unplaced} of the {PlacementText.Count(service.Wanted, "instance")} of {service.Name}. See 'crux why {service.Name}'.");
            else if (service.WaitsFor.Length > 0)
                run.Warn($"{service.Name} waits for {service.WaitsFor.TrimEnd('.')}. See 'crux why {service.Name}'.");
        }
        if (state.Drains.Count > 0)
            run.Warn($"Draining: {string.Join(", ", state.Drains.Select(drain => drain.Node))}. 'crux node undrain NODE' ends that.");
    }
}
