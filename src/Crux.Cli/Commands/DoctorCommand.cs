using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux doctor</c>: why is a node alone, or missing?</summary>
internal static class DoctorCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var address = new Argument<string>("ADDRESS") { Description = "An address (10.0.0.2 or 10.0.0.2:23123), or the name of a current or former member", Arity = ArgumentArity.ZeroOrOne };
        var command = new TaughtCommand("doctor", "Diagnoses this node, or its connection to another node, and suggests a fix.", Traits.OnlyReads)
        {
            Examples = [("crux doctor", "this node"), ("crux doctor --production", "what is left to do before real data?"), ("crux doctor 10.0.0.7", "why is that machine not a member?"), ("crux doctor node7", "why did node7 leave, or does its link lose packets?"), ("crux doctor 10.0.0.7 --json | jq -r '.findings[].code'", "for a program")],
        };
        var production = new Option<bool>("--production") { Description = "Check instead whether the flock is ready for production: machines, backups, alerts and keys" };
        command.Add(address);
        command.Add(production);
        command.Reads(terminal, options, values => new DoctorRequest(values.GetNonEmpty(address) ?? "", values.Get(production)))
            .WithoutNode().Answers(NodeDoctor.ExamineAsync, Write);
        return command;
    }

    // What is no trouble and still has a remedy is no sign of health either.
    private static Cell Mark(FindingJson finding) => finding.Trouble ? new("!", Tone.Bad) : finding.Remedy.Length > 0 ? new("?", Tone.Warn) : new("ok", Tone.Good);

    private static void Write(Terminal terminal, DoctorRequest _, DoctorJson answer)
    {
            foreach (var finding in answer.Findings)
            {
                Paragraph.Write(terminal.Out, terminal, Mark(finding), $"{finding.What} ({finding.Code})");
                if (finding.Remedy.Length > 0)
                    Paragraph.Write(terminal.Out, terminal, new Cell("  ->", Tone.Strong), finding.Remedy);
            }
    }
}
