using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux boot</c>: how the node's start-up went, or what it waits for.</summary>
internal static class BootCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("boot", "Shows the steps of this node's start-up: state, duration, what each waits for.",
            Traits.OnlyReads)
        {
            Examples = [("crux boot", "exit code 1 until every step is done"), ("until crux boot >/dev/null; do sleep 1; done", "wait for it in a script")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(NodeBoot.GetAsync, BootJson.Of, Write);
        return command;
    }

    private static string Took(BootStep step) => step.State is BootState.Pending or BootState.Idle ? "-" : SpanText.Brief(step.Took?.ToTimeSpan() ?? TimeSpan.Zero);

    private static string Detail(BootStep step) => step.Problem.Length > 0 ? step.Problem : step.WaitsFor.Length > 0 ? $"waits for {step.WaitsFor}" : "";

    private static void Write(Terminal terminal, NoRequest _, GetBootReply boot)
    {
                var table = new TextTable("STEP", "STATE", "TOOK", "AFTER", "");
                foreach (var step in boot.Steps)
                    table.Add(new Cell(step.Name, Tone.Strong), Paint.Of(step.State), Took(step), step.After.Count > 0 ? string.Join(", ", step.After) : "-", Detail(step));
                table.Write(terminal);
    }
}
