using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Files;
using Crux.Pastiche;

namespace Crux.Cli.Files;

/// <summary>A command that does one thing to one file on many nodes.</summary>
internal sealed record FileTaskCommand(string Name, FileAction Action, string Description)
{
    public static FileTaskCommand Preload { get; } =
        new("preload", FileAction.Preload, "Copies a file to many nodes at once.");

    public static FileTaskCommand Pin { get; } =
        new("pin", FileAction.Pin, "Protects copies of a file from eviction and removal.");

    public static FileTaskCommand Unpin { get; } =
        new("unpin", FileAction.Unpin, "Lets copies of a file be evicted again.");

    public static FileTaskCommand Verify { get; } =
        new("verify", FileAction.Verify, "Checks the copies of a file, and replaces damaged ones.");

    public static FileTaskCommand Remove { get; } =
        new("rm", FileAction.Remove, "Deletes a file that nothing uses, or some of its copies.");

    public Command Create(Terminal terminal, GlobalOptions options)
    {
        var (sum, on, defaultSet) = (
            FilesCommand.SumArgument(),
            NodeSetOption.Create("The nodes"),
            Action == FileAction.Preload ? "all" : null
        );
        var command = new TaughtCommand(Name, Description)
        {
            Arguments = { sum },
            Options = { on },
            Examples =
            [
                ($"crux files {Name} $sum", defaultSet is null ? "on every node that holds it" : "on every node"),
                ($"crux files {Name} $sum --on 'label(gpu)'", "on some nodes"),
            ],
        };
        command
            .Reads(terminal, options, values => new FileChore(
                Action,
                FilesCommand.ParseSum(values.Get(sum)!),
                values.GetNonEmpty(on) ?? defaultSet
            ))
            .Answers(FileChores.RunAsync, (screen, _, result) => Write(result, screen));
        return command;
    }

    private static void Write(FileTaskJson result, Terminal terminal)
    {
        var table = new TextTable("RESULT", "COUNT", "NODES");
        foreach (var alike in result.Nodes.GroupBy(it => it.Outcome, it => it.Node))
            table.Add(
                new Cell(
                    alike.Key,
                    alike.Key switch
                    {
                        "failed" => Tone.Bad,
                        "repaired" => Tone.Warn,
                        _ => Tone.Good,
                    }
                ),
                $"{alike.Count()}",
                NameList.Brief([.. alike])
            );
        table.Write(terminal);
    }
}
