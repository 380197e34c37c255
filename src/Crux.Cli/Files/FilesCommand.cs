using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Contracts.Files;
using Crux.Operations;
using Crux.Operations.Files;
using Crux.Pastiche;

namespace Crux.Cli.Files;

/// <summary><c>crux files</c>: the flock's files, named by checksum.</summary>
internal static class FilesCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("files", "Stores and fetches files by checksum.")
        {
            CreatePut(terminal, options),
            CreateGet(terminal, options),
            CreateList(terminal, options),
            CreateWhere(terminal, options),
            FetchCommand.Create(terminal, options),
            FileTaskCommand.Preload.Create(terminal, options),
            FileTaskCommand.Pin.Create(terminal, options),
            FileTaskCommand.Unpin.Create(terminal, options),
            FileTaskCommand.Verify.Create(terminal, options),
            FileTaskCommand.Remove.Create(terminal, options),
        };

    public static Argument<string> SumArgument() => new("SUM") { Description = "The file's checksum, sha256:..." };

    /// <exception cref="Failure">It is no checksum.</exception>
    public static Checksum ParseSum(string text) =>
        Checksum.TryParse(text, out var sum, out var problem) ? sum : throw Values.Misuse(problem);

    /// <summary>The names of a file's holders, for a table.</summary>
    public static Cell HeldBy(FileJson? file) =>
        file is null ? new Cell("nobody", Tone.Bad) : NameList.Brief(file.Holders, file.Copies - file.Holders.Count);

    private static TaughtCommand CreatePut(Terminal terminal, GlobalOptions options)
    {
        var path = new Argument<string>("FILE") { Description = "The file to store" };
        var command = new TaughtCommand("put", "Stores a file on three nodes, and prints its checksum.")
        {
            Arguments = { path },
            Examples =
            [
                ("crux files put model.bin", "prints sha256:..."),
                ("sum=$(crux files put model.bin)", "in a script"),
            ],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(path)!)
            .Answers(StoredFiles.PutAsync, (screen, _, stored) => screen.Out.WriteLine(stored.Checksum));
        return command;
    }

    private static TaughtCommand CreateGet(Terminal terminal, GlobalOptions options)
    {
        var (sum, target) = (SumArgument(), OutOption.File("Where to write it; an existing file is replaced"));
        var command = new TaughtCommand("get", "Fetches a file and verifies it.", Traits.InHorde | Traits.OnlyReads)
        {
            Arguments = { sum },
            Options = { target },
            Examples = [("crux files get $sum --out model.bin", "from whichever node has it")],
        };
        command
            .Reads(terminal, options, values => new FileDownload(
                ParseSum(values.Get(sum)!),
                values.GetNonEmpty(target)!
            ))
            .Answers(StoredFiles.GetAsync, (screen, _, file) =>
                screen.Out.WriteLine($"Wrote {Words.Bytes((ulong)file.SizeBytes)} to {file.Path}.")
            );
        return command;
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand(
            "ls",
            "Lists the flock's files and their holders.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Examples =
            [
                ("crux files ls", "by checksum"),
                ("crux files ls --json | jq '.files[] | select(.copies < 3)'", "files with few copies"),
            ],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(StoredFiles.ListAsync, (screen, _, listing) => WriteFiles(listing, screen));
        return command;
    }

    private static TaughtCommand CreateWhere(Terminal terminal, GlobalOptions options)
    {
        var sum = SumArgument();
        var command = new TaughtCommand("where", "Lists the nodes that hold a file.", Traits.OnlyReads)
        {
            Arguments = { sum },
            Examples = [("crux files where $sum", "ends with 1 if no node has it")],
        };
        command
            .Reads(terminal, options, values => ParseSum(values.Get(sum)!))
            .Answers(StoredFiles.LocateAsync, FileJson.Of, (screen, _, file) => WriteHolders(file, screen));
        return command;
    }

    private static void WriteFiles(FileListJson listing, Terminal terminal)
    {
        if (listing.Files.Count == 0)
        {
            terminal.Out.WriteLine("The flock holds no file. Add one with 'crux files put FILE' or 'crux publish'.");
            return;
        }
        var table = new TextTable("CHECKSUM", "SIZE", "HELD BY", "");
        foreach (var file in listing.Files)
            table.Add(file.Checksum, Words.Bytes((ulong)file.SizeBytes), HeldBy(file), file.Pinned ? "pinned" : "");
        // A checksum that is cut or wrapped can't be copied.
        table.Write(terminal with { Width = null });
    }

    private static void WriteHolders(FileLocation file, Terminal terminal)
    {
        if (file.Holders.Count == 0)
        {
            terminal.Out.WriteLine($"No reachable node holds {file.Checksum}.");
            return;
        }
        var table = new TextTable("NODE", "RACK", "ADDRESS");
        foreach (var holder in FileJson.Sorted(file))
            table.Add(new Cell(holder.Name, Tone.Strong), holder.Rack, holder.Address);
        table.Write(terminal);
    }
}
