using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Cli.Placement;

/// <summary><c>crux whatif</c>: what a failure or a drain would do. It changes nothing.</summary>
internal static class WhatIfCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var any = CreateAny(terminal, options);
        var lose = CreateLose(terminal, options);
        return new TaughtCommand("whatif", "Shows what a failure would do to the placement.", Traits.InHorde)
        {
            Subcommands = { any, lose, CreateDrain(terminal, options) },
            Examples = [.. any.Examples, .. lose.Examples],
        };
    }

    private static TaughtCommand CreateAny(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("any", "Shows which single node's loss takes what down.", Traits.OnlyReads)
        {
            Examples = [("crux whatif any", "exit code 1 unless the answer is none")],
        };
        command.Reads(terminal, options, _ => default(NoRequest)).Answers(ListPlans.SurveyLossesAsync, WriteLosses);
        return command;
    }

    private static TaughtCommand CreateLose(Terminal terminal, GlobalOptions options)
    {
        var key = new Argument<string>("ATTRIBUTE") { Description = "rack, node, or any attribute" };
        var value = new Argument<string>("VALUE") { Description = "The nodes with this value are lost" };
        var command = new TaughtCommand(
            "lose",
            "Shows where instances would go if some nodes were lost.",
            Traits.OnlyReads
        )
        {
            Arguments = { key, value },
            Examples =
            [
                ("crux whatif lose rack r7", "exit code 1 if an instance would have no node"),
                ("crux whatif lose node n2", "one machine"),
            ],
        };
        command
            .Reads(terminal, options, values => new LossRequest(values.GetNonEmpty(key)!, values.GetNonEmpty(value)!))
            .Answers(ListPlans.PlanLossAsync, PlanJson.Of, WritePlan);
        return command;
    }

    private static TaughtCommand CreateDrain(Terminal terminal, GlobalOptions options)
    {
        var node = new Argument<string>("NODE") { Description = "Its name" };
        var moves = new Option<bool>("--move-volumes") { Description = "Suppose that the drain moves its volumes" };
        var command = new TaughtCommand(
            "drain",
            "Shows what a drain would move, stop, switch over and leave running.",
            Traits.OnlyReads
        )
        {
            Arguments = { node },
            Options = { moves },
            Examples = [("crux whatif drain n2", "exit code 1 if an instance would have to stay")],
        };
        command
            .Reads(terminal, options, values => new LossRequest(
                "node",
                values.GetNonEmpty(node)!,
                Drains: true,
                values.Get(moves)
            ))
            .Answers(ListPlans.PlanLossAsync, PlanJson.Of, WritePlan);
        return command;
    }

    private static void WritePlan(Terminal terminal, LossRequest request, ListPlan plan)
    {
        PreviewCommands.Write(terminal, plan.Preview);
        var verb = request.Drains ? "switch over" : "fail over";
        foreach (var it in plan.Preview.Takeovers)
            terminal.Out.WriteLine(
                new Cell($"{string.Join(", ", it.Volumes)} would {verb} from {it.From} to {it.To}.").Text
            );
        WriteStaying(terminal, plan.Preview);
        if (plan.Preview.Down.Count == 0)
            return;
        var table = new TextTable("STAYS DOWN", "BECAUSE");
        foreach (var part in plan.Preview.Down)
            table.Add(new Cell(part.Name, Tone.Bad), part.Reason);
        terminal.Out.WriteLine();
        table.Write(terminal);
    }

    private static void WriteStaying(Terminal terminal, PreviewReply preview)
    {
        if (preview.Staying.Count == 0)
            return;
        var table = new TextTable("KEEPS RUNNING", "BECAUSE");
        foreach (var it in preview.Staying)
            table.Add(
                new Cell($"{it.Service}.{it.Index}", Tone.Warn),
                it.Cause == StayCauses.Volume ? $"{it.Reason}; see --move-volumes" : it.Reason
            );
        terminal.Out.WriteLine();
        table.Write(terminal);
    }

    private static void WriteLosses(Terminal terminal, NoRequest _, LossesJson answer)
    {
        var count = answer.Losses.Count + answer.More;
        foreach (var part in answer.Down)
            Paragraph.Write(
                terminal.Out,
                terminal,
                new Cell("!", Tone.Bad),
                $"{part.Name} is down even now: {part.Reason}."
            );
        if (answer.Safe)
            terminal.Out.WriteLine($"Nodes whose loss takes something down: none of {answer.Nodes}.");
        if (count == 0)
            return;
        terminal.Out.WriteLine($"Nodes whose loss takes something down: {count} of {answer.Nodes}.");
        var table = new TextTable("NODE", "TAKES DOWN", "BECAUSE");
        foreach (var loss in answer.Losses)
        {
            foreach (var part in loss.Down)
                table.Add(new Cell(loss.Node, Tone.Strong), new Cell(part.Name, Tone.Bad), part.Reason);
            if (loss.More > 0)
                table.Add(
                    new Cell(loss.Node, Tone.Strong),
                    $"{loss.More} more",
                    $"see 'crux whatif lose node {loss.Node}'"
                );
        }
        terminal.Out.WriteLine();
        table.Write(terminal);
        if (answer.More > 0)
            terminal.Out.WriteLine($"The table leaves out {PlacementText.Count(answer.More, "node")}.");
    }
}
