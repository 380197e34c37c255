using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Info;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info keepers</c> and <c>check</c>.</summary>
internal static class InfoKeeperCommands
{
    public static Command CreateKeepers(Terminal terminal, GlobalOptions options)
    {
        var add = new Option<string[]>("--add")
        {
            Description = "Make this member a store node. Repeatable",
            HelpName = "NODE",
        };
        var remove = new Option<string[]>("--remove")
        {
            Description = "Remove this store node. Repeatable",
            HelpName = "NODE",
        };
        var auto = new Option<bool>("--auto") { Description = "Let Crux choose the store nodes again" };
        var command = new TaughtCommand("keepers", "Adds, removes or moves store nodes, and waits until that is done.")
        {
            Options = { add, remove, auto },
            Examples =
            [
                ("crux info keepers --remove node2 --add node9", "move one"),
                ("crux info keepers --auto", "1, 3 or 5, spread over racks"),
            ],
        };
        command
            .Reads(terminal, options, values => new KeeperSelection(
                values.Get(add) ?? [],
                values.Get(remove) ?? [],
                values.Get(auto)
            ))
            .Answers(InfoKeepers.ChooseAsync, (screen, _, status) => InfoStatusCommand.Print(status, screen));
        return command;
    }

    public static Command CreateCheck(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "check",
            "Verifies each store node's log on disk, and repairs it. Exit code 1 unless all were intact."
        )
        {
            Examples = [("crux info check", "store nodes also do this every hour")],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(InfoKeepers.CheckAsync, (screen, _, check) => Write(check, screen));
        return command;
    }

    private static void Write(InfoCheckJson check, Terminal terminal)
    {
        var table = new TextTable("NODE", "LOG");
        foreach (var it in check.Keepers)
        {
            table.Add(
                it.Name,
                it.State == "intact"
                    ? new Cell(it.State, Tone.Good)
                    : new Cell($"{it.State}: {it.Damage ?? "no answer, or no log"}", Tone.Warn)
            );
        }

        table.Write(terminal);
    }
}
