using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Info;
using Crux.Store.Wire;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info get</c>, <c>list</c> and <c>watch</c>.</summary>
internal static class InfoReadCommands
{
    public static Command CreateGet(Terminal terminal, GlobalOptions options)
    {
        var key = InfoCommand.KeyArgument();
        var file = new Option<string?>("--out")
        {
            Description = "Write the value's exact bytes to this file",
            HelpName = "FILE",
        };
        var command = new TaughtCommand(
            "get",
            "Prints the value of a key. Exit code 1 if there is no such key.",
            Traits.OnlyReads
        )
        {
            Examples =
            [
                ("crux info get shop/motd", "the value"),
                ("crux info get shop/motd --json | jq .revision", "its revision, for --if-revision"),
            ],
        };
        command.Add(key);
        command.Add(file);
        command
            .Reads(terminal, options, values => new InfoQuery(values.GetNonEmpty(key)!, values.GetNonEmpty(file)))
            .Answers(InfoReads.GetAsync, InfoEntryJson.Of, Write);
        return command;
    }

    public static Command CreateList(Terminal terminal, GlobalOptions options)
    {
        var prefix = PrefixArgument();
        var command = new TaughtCommand(
            "list",
            "Lists the keys that start with a prefix, all at one revision.",
            Traits.OnlyReads
        )
        {
            Examples = [("crux info list", "every key"), ("crux info list shop/ --json", "with whole values")],
        };
        command.Add(prefix);
        command
            .Reads(terminal, options, values => values.Get(prefix) ?? "")
            .Answers(
                InfoReads.ListAsync,
                listing => new InfoListJson(listing.Revision, [.. listing.Items.Select(InfoEntryJson.Of)]),
                (screen, _, listing) => Print(listing, screen)
            );
        return command;
    }

    public static Command CreateWatch(Terminal terminal, GlobalOptions options)
    {
        var prefix = PrefixArgument();
        var from = new Option<long?>("--from")
        {
            Description = "Start with the changes after this revision. Default: from now on",
            HelpName = "REVISION",
        };
        var command = new TaughtCommand(
            "watch",
            "Prints each change under a prefix. Ctrl-C ends it, with exit code 0.",
            Traits.OnlyReads
        )
        {
            Examples =
            [
                ("crux info watch shop/", "changes from now on"),
                ("crux info watch --from 41 --json", "revision 42 and all later ones"),
            ],
        };
        command.Add(prefix);
        command.Add(from);
        command
            .Reads(terminal, options, values => new InfoWatchStart(values.Get(prefix) ?? "", values.Get(from)))
            .Streams<WatchedWrite, InfoChangeJson>(
                InfoReads.WatchAsync,
                it => InfoChangeJson.Of(it.Revision, it.Write),
                (screen, _, it) => Print(it, screen),
                isEndless: _ => true
            );
        return command;
    }

    private static Argument<string?> PrefixArgument() =>
        new("PREFIX") { Arity = ArgumentArity.ZeroOrOne, Description = "The start of the keys. Default: all keys" };

    private static void Print(Item item, Terminal terminal)
    {
        if (
            InfoValue.TextOf(item.Value) is not { } text
            || (terminal.Width is not null && !InfoValue.IsPrintable(text))
        )
            throw new Failure(
                ExitCode.Refused,
                $"The value of '{item.Key}' is binary ({Words.Bytes((ulong)item.Value.Length)}). Use --out FILE or --json."
            );
        terminal.Out.Write(text.EndsWith('\n') ? text : text + "\n");
    }

    private static void Print(Reply listing, Terminal terminal)
    {
        if (listing.Items.Count == 0)
        {
            terminal.Out.WriteLine($"No keys at revision {listing.Revision}.");
            return;
        }
        var table = new TextTable("KEY", "REVISION", "VALUE");
        foreach (var item in listing.Items)
            table.Add(new Cell(item.Key, Tone.Strong), $"{item.Revision}", ValuePreview.Of(item.Value));
        table.Write(terminal);
    }

    private static void Write(Terminal terminal, InfoQuery query, Item item)
    {
        if (query.OutPath is null)
            Print(item, terminal);
        else
            terminal.Out.WriteLine($"Wrote {Words.Bytes((ulong)item.Value.Length)} to {query.OutPath}.");
    }

    private static void Print(WatchedWrite change, Terminal terminal)
    {
        var (revision, write) = change;
        terminal.Out.WriteLine(
            write.HasValue
                ? $"{revision}  put     {write.Key}  {ValuePreview.Of(write.Value).For(terminal)}"
                : $"{revision}  delete  {write.Key}"
        );
    }
}
