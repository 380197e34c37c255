using System.CommandLine;
using Crux.Cli.Compose;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux plan</c>, and the text of what proctor would do.</summary>
internal static class PreviewCommands
{
    private static readonly string[] Actions = ["start", "replace", "move", "stop"];

    public static Command CreatePlan(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "plan",
            "Shows what applying a list would start, replace, move and stop.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Examples = [("crux plan shop.khan", "exit code 1 if an instance would have no node")],
        };
        var project = new ProjectOptions(command, "FILE", "A list, or a Compose file");
        project.AddOnly(command);
        var flags = new ChangeFlags(command);
        command
            .Reads(terminal, options, values => new PlanListRequest(project.Read(values), flags.Read(values)))
            .Answers(ListPlans.PlanAsync, PlanJson.Of, (screen, _, plan) => Write(screen, plan));
        return command;
    }

    public static void Write(Terminal terminal, PreviewReply reply) => Write(terminal, new ListPlan(reply, [], null));

    public static void Write(Terminal terminal, ListPlan plan)
    {
        var reply = plan.Preview;
        var settings = plan.Settings.ToLookup(setting => setting.Service);
        var onlySettings = settings.Select(own => own.Key).Except(reply.Services.Select(service => service.Name));
        if (reply.LostNodes.Count > 0)
            terminal.Out.WriteLine(
                new Cell(
                    $"Without {string.Join(", ", reply.LostNodes)}: {PlacementText.Count(reply.Nodes, "node")} left."
                ).Text + "\n"
            );
        foreach (var service in reply.Services.Concat(onlySettings.Select(name => new ServiceChange { Name = name })))
        {
            terminal.Out.WriteLine(new Cell(service.Name, Tone.Strong).For(terminal));
            foreach (var line in service.Before.Except(service.After))
                terminal.Out.WriteLine("  " + new Cell($"- {line}", Tone.Bad).For(terminal));
            foreach (var line in service.After.Except(service.Before))
                terminal.Out.WriteLine("  " + new Cell($"+ {line}", Tone.Good).For(terminal));
            foreach (var setting in settings[service.Name])
                terminal.Out.WriteLine("  " + new Cell($"~ {setting.Describe()}", Tone.Warn).For(terminal));
            if (service is { Totals.Count: 0, NamesChange: true })
                terminal.Out.WriteLine("  Its names change without a restart.");
            foreach (var step in service.Steps)
            {
                var place =
                    step.Action == "move"
                        ? $"from {step.From} to {(step.To.Length > 0 ? step.To : "another node, with its volume")}"
                        : $"on {(step.To.Length > 0 ? step.To : step.From)}";
                var when = step.After.Length > 0 ? $", after {step.After}" : "";
                terminal.Out.WriteLine(
                    $"  {step.Action, -8}" + new Cell($"{service.Name}.{step.Index} {place}{when}").Text
                );
            }
            if (service.Totals.Values.Sum() - service.Steps.Count is > 0 and var more)
                terminal.Out.WriteLine($"  and {more} more");
            terminal.Out.WriteLine();
        }
        foreach (var change in reply.Copies)
            terminal.Out.WriteLine(new Cell(CopyChangeJson.Of(change).Text).Text);
        var actions = Total("run") > 0 ? Actions.Append("run") : Actions;
        terminal.Out.WriteLine(
            reply.Services.Count + settings.Count + reply.Copies.Count == 0
                ? "Nothing would change."
                : $"{string.Join(", ", actions.Select(action => $"{Total(action)} to {action}"))}."
        );
        if (reply.Services.Sum(service => service.Waiting) is > 0 and var waiting)
            terminal.Out.WriteLine($"{waiting} of these will wait.");
        if (VerdictJson.Of(reply.Admission) is not { } verdict)
            return;
        verdict.Write(terminal, isChange: true);
        terminal.Out.WriteLine(verdict.Admitted ? "The horde admits this list." : "The horde denies this list.");

        int Total(string action) => reply.Services.Sum(service => service.Totals.GetValueOrDefault(action));
    }
}
