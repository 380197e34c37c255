using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Alerts;

namespace Crux.Cli.Alerts;

/// <summary><c>crux check</c>: is anything wrong, for scripts.</summary>
internal static class CheckCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var choice = new ChoiceOptions();
        var command = new TaughtCommand(
            "check",
            "Lists what is wrong in the flock. Exits with 0 only if nothing is.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Options = { choice.Lists, choice.Kinds },
            Examples =
            [
                ("crux check", "exit code 1 if a service is down, a node is lost, a backup is late, and so on"),
                ("crux check --list shop --kind service,job", "after a deploy"),
            ],
        };
        command.Reads(terminal, options, choice.Read).Answers(FlockCheck.RunAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, AlertChoice _, CheckJson answer)
    {
        if (answer.Ok)
            terminal.Out.WriteLine("Nothing is wrong.");
        foreach (var it in answer.Problems)
        {
            var mark = new Cell("!", it.Critical ? Tone.Bad : Tone.Warn);
            Paragraph.Write(terminal.Out, terminal, mark, $"{it.Text} {it.Advice}".TrimEnd() + $" ({it.Kind})");
        }
        if (answer.FurtherProblems > 0)
            terminal.Out.WriteLine($"and {answer.FurtherProblems} more");
    }
}
