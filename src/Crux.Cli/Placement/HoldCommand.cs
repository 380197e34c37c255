using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux hold</c>, <c>crux hold release</c> and <c>crux node forget</c>.</summary>
internal static class HoldCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "hold",
            "Shows why the scheduler holds back, and what a release would do.",
            Traits.OnlyReads
        )
        {
            Subcommands = { CreateRelease(terminal, options) },
            Examples = [("crux hold", "after a power cut or a restore"), ("crux hold release", "stop waiting")],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(
                Holds.ShowAsync,
                result => result.Hold,
                (screen, _, result) => Write(screen, result.Hold, result.Release)
            );
        return command;
    }

    public static Command CreateForget(Terminal terminal, GlobalOptions options)
    {
        var names = new Argument<string[]>("NODE")
        {
            Description = "A name or an id, as 'crux hold' shows them",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new TaughtCommand(
            "forget",
            "Tells the scheduler not to expect nodes that are gone for good.",
            checkWith: "crux hold"
        )
        {
            Arguments = { names },
            Examples = [("crux node forget n4", "no hold or job waits for it any more")],
        };
        command
            .Reads(terminal, options, values => values.Get(names)!)
            .Answers(
                Holds.ForgetAsync,
                forgotten => forgotten.Change,
                (screen, _, forgotten) =>
                    screen.Out.WriteLine(
                        new Cell(
                            $"The scheduler no longer expects {string.Join(", ", forgotten.Names)}. A node that returns is expected again."
                        ).Text
                    )
            );
        return command;
    }

    private static TaughtCommand CreateRelease(Terminal terminal, GlobalOptions options)
    {
        var done = new Option<string[]>("--done")
        {
            Description = "A 'once' job that has succeeded and must not run again; can be repeated",
            HelpName = "JOB",
        };
        var command = new TaughtCommand(
            "release",
            "Ends the hold, so that the scheduler does what 'crux hold' shows.",
            checkWith: "crux hold"
        )
        {
            Options = { done },
            Examples =
            [
                ("crux hold release", "see 'crux hold' first"),
                ("crux hold release --done migrate1", "it succeeded after the backup"),
            ],
        };
        command
            .Reads(terminal, options, values => values.Get(done) ?? [])
            .Answers(Holds.ReleaseAsync, (screen, _, change) =>
                screen.Out.WriteLine(
                    change.Changed
                        ? "Released the hold. Follow the changes with 'crux ps'."
                        : "The scheduler is not on hold."
                )
            );
        return command;
    }

    private static void Write(Terminal terminal, HoldJson hold, PreviewReply release)
    {
        var held = new Cell($"The scheduler has been on hold since {hold.Since}.", Tone.Strong);
        terminal.Out.WriteLine(hold.Held ? held.For(terminal) : "The scheduler is not on hold.");
        if (hold.Held)
            terminal.Out.WriteLine(new Cell(hold.Reason!).Text);
        if (hold.Until is not null)
            terminal.Out.WriteLine($"If no node returns, the hold ends at {hold.Until}.");
        if (hold.Absent.Count > 0)
        {
            var table = new TextTable("ABSENT NODE", "ID", "");
            hold.Absent.ForEach(node =>
                table.Add(new Cell(node.Name, Tone.Strong), node.Id, node.Awaited ? "awaited" : "not awaited")
            );
            terminal.Out.WriteLine();
            table.Write(terminal);
            terminal.Out.WriteLine("If one is gone for good, run 'crux node forget NODE'.");
        }
        if (!hold.Held)
            return;
        terminal.Out.WriteLine("\nAfter 'crux hold release':\n");
        PreviewCommands.Write(terminal, release);
        if (hold.Until is null && release.Services.Count > 0)
            terminal.Out.WriteLine(
                "To keep a service as it runs, apply its list first. For a job that has succeeded, add --done JOB."
            );
    }
}
