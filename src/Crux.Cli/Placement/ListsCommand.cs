using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Lists;

namespace Crux.Cli.Placement;

/// <summary><c>crux lists</c>: the applied lists, or the text of one.</summary>
internal static class ListsCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var list = new Argument<string?>("LIST")
        {
            Description = "Print this list's text",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new TaughtCommand("lists", "Shows the applied lists.", Traits.InHorde | Traits.OnlyReads)
        {
            Arguments = { list },
            Examples =
            [
                ("crux lists", "with what each runs"),
                ("crux lists shop > shop.khan", "get one back to edit it"),
            ],
        };
        command
            .Reads(terminal, options, values => values.Get(list) ?? "")
            .Answers(AppliedLists.ShowAsync, result => result.Answer, (screen, _, result) => Write(screen, result));
        return command;
    }

    private static void Write(Terminal terminal, FoundLists found)
    {
        var lists = found.Answer.Lists;
        if (!found.IsNamed)
            WriteTable(terminal, lists);
        else
            terminal.Out.Write(
                terminal.Width is null
                    ? lists[0].Source
                    : string.Join('\n', lists[0].Source.Split('\n').Select(Words.Printable))
            );
    }

    private static void WriteTable(Terminal terminal, List<ListJson> lists)
    {
        if (lists.Count == 0)
        {
            terminal.Out.WriteLine("No list is applied. See 'crux apply --help' and 'crux run --help'.");
            return;
        }
        var table = new TextTable("LIST", "REVISION", "SIGNED BY", "RUNS");
        foreach (var list in lists)
            table.Add(
                new Cell(list.Name, Tone.Strong),
                $"{list.Revision}",
                list.Signer,
                string.Join(", ", list.Instances)
            );
        table.Write(terminal);
    }
}
