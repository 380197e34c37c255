using System.CommandLine;
using Crux.Cli.Text;
using Crux.Placement;

namespace Crux.Cli.Placement;

/// <summary><c>crux lists</c>: the applied lists, or the text of one.</summary>
internal static class ListsCommand
{
    private const string Extension = ".khan";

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
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, name) = (client.Run, await NameOfAsync(client, client.Run.Parsed.GetValue(list) ?? "", stop));
                var lists = await client.GetListsAsync(name, stop);
                if (name.Length > 0 && lists.Count == 0)
                    throw new Failure(ExitCode.No, $"There is no list '{name}'. 'crux lists' shows them.");
                run.Answer(
                    () =>
                        new ListsJson([
                            .. lists.Select(it => new ListJson(
                                it.Name,
                                it.Revision,
                                it.Signer,
                                [.. it.Instances],
                                it.Problem,
                                it.Source
                            )),
                        ]),
                    screen =>
                    {
                        if (name.Length == 0)
                            WriteTable(screen, lists);
                        else
                            screen.Out.Write(
                                screen.Width is null
                                    ? lists[0].Source
                                    : string.Join('\n', lists[0].Source.Split('\n').Select(Words.Printable))
                            );
                    }
                );
                foreach (var refused in lists.Where(it => it.Problem.Length > 0 && name.Length == 0))
                    run.Warn(
                        $"Nodes start no new instance of the list '{refused.Name}': {refused.Problem}. Apply it again with 'crux apply'."
                    );
                return ExitCode.Ok;
            }));
        return command;
    }

    /// <summary>A list's name, also where the operator typed the path of its file.</summary>
    public static async Task<string> NameOfAsync(
        PlacementClient client,
        string typed,
        CancellationToken cancellationToken
    )
    {
        // The file shop.khan.khan makes a list whose name looks like the file of another.
        var isName =
            !HasExtension(typed)
            || (
                NameRules.Holds(typed)
                && await client.GetListsAsync(typed, cancellationToken) is [var list]
                && list.Name == typed
            );
        return isName ? typed : Path.GetFileNameWithoutExtension(typed);
    }

    public static bool HasExtension(string name) => name.EndsWith(Extension, StringComparison.OrdinalIgnoreCase);

    private static void WriteTable(Terminal terminal, List<ListState> lists)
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
