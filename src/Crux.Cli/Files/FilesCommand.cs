using System.CommandLine;
using System.CommandLine.Parsing;
using Crux.Cli.Text;
using Crux.Contracts.Files;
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

    public static Argument<Checksum?> SumArgument() =>
        new("SUM") { Description = "The file's checksum, sha256:...", CustomParser = ParseSum };

    public static Option<Checksum?> SumOption(string description) =>
        new("--sha256")
        {
            Description = description,
            HelpName = "SUM",
            CustomParser = ParseSum,
        };

    /// <summary>The names of a file's holders, for a table.</summary>
    public static Cell HeldBy(FileLocation? file) =>
        file is null
            ? new Cell("nobody", Tone.Bad)
            : Brief([.. Sorted(file).Select(holder => holder.Name)], file.MoreHolders);

    /// <summary>The first few names, and how many more there are.</summary>
    public static string Brief(IReadOnlyList<string> names, int unnamed = 0)
    {
        const int Shown = 5;
        var more = Math.Max(0, names.Count - Shown) + unnamed;
        return string.Join(", ", names.Take(Shown)) + (more > 0 ? $" and {more} more" : "");
    }

    public static IEnumerable<Holder> Sorted(FileLocation file) =>
        file.Holders.OrderBy(holder => holder.Name, NaturalOrder.Instance);

    public static void WarnAbout(CommandRun run, FileListing listing)
    {
        if (listing.Partial)
            run.Warn("The leader did not answer, so files and holders may be missing. See 'crux leader'.");
        if (listing.Truncated)
            run.Warn(
                $"Only the first {PasticheLimits.MaxListedFiles:N0} files are listed. Ask for others with 'crux files where SUM'."
            );
    }

    private static TaughtCommand CreatePut(Terminal terminal, GlobalOptions options)
    {
        var path = UnsetVariable.Refuse(new Argument<string>("FILE") { Description = "The file to store" });
        var command = new TaughtCommand("put", "Stores a file on three nodes, and prints its checksum.")
        {
            Arguments = { path },
            Examples =
            [
                ("crux files put model.bin", "prints sha256:..."),
                ("sum=$(crux files put model.bin)", "in a script"),
            ],
        };
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            using var progress = new ProgressLine(terminal);
            using var upload = await Upload.OfFileAsync(run.Parsed.GetValue(path)!, progress, token);
            var holders = await upload.SendAsync(run, node, FileMarks.Standalone, progress, token);
            run.Answer(
                () => new PutJson(upload.Checksum.ToString(), upload.SizeBytes, holders),
                screen => screen.Out.WriteLine(upload.Checksum)
            );
            return ExitCode.Ok;
        });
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
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            var (wanted, path) = (run.Parsed.GetValue(sum)!, run.Parsed.GetValue(target)!);
            var sizeBytes = await Download.SaveAsync(run, node, wanted, path, token);
            run.Answer(
                () => new GetJson(wanted.ToString(), sizeBytes, path),
                screen => screen.Out.WriteLine($"Wrote {Words.Bytes((ulong)sizeBytes)} to {path}.")
            );
            return ExitCode.Ok;
        });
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
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            var listing = await new FileDesk.FileDeskClient(node.Invoker).ListAsync(
                new ListFilesRequest(),
                node.Within(token)
            );
            run.Answer(
                () => new FileListJson([.. listing.Files.Select(FileJson.Of)]),
                screen => WriteFiles(listing, screen)
            );
            WarnAbout(run, listing);
            return ExitCode.Ok;
        });
    }

    private static TaughtCommand CreateWhere(Terminal terminal, GlobalOptions options)
    {
        var sum = SumArgument();
        var command = new TaughtCommand("where", "Lists the nodes that hold a file.", Traits.OnlyReads)
        {
            Arguments = { sum },
            Examples = [("crux files where $sum", "ends with 1 if no node has it")],
        };
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            var wanted = run.Parsed.GetValue(sum)!;
            var listing = await new FileDesk.FileDeskClient(node.Invoker).ListAsync(
                new ListFilesRequest { Checksums = { wanted.ToString() } },
                node.Within(token)
            );
            var file = listing.Files.FirstOrDefault() ?? new FileLocation { Checksum = wanted.ToString() };
            run.Answer(() => FileJson.Of(file), screen => WriteHolders(file, screen));
            WarnAbout(run, listing);
            return file.Holders.Count > 0 ? ExitCode.Ok : ExitCode.No;
        });
    }

    private static Checksum? ParseSum(ArgumentResult result)
    {
        if (!Checksum.TryParse(result.Tokens.Single().Value, out var sum, out var problem))
            result.AddError(problem);
        return sum;
    }

    private static void WriteFiles(FileListing listing, Terminal terminal)
    {
        if (listing.Files.Count == 0)
        {
            terminal.Out.WriteLine("The flock holds no file. Add one with 'crux files put FILE' or 'crux publish'.");
            return;
        }
        var table = new TextTable("CHECKSUM", "SIZE", "HELD BY", "");
        foreach (var file in listing.Files)
            table.Add(
                file.Checksum,
                Words.Bytes((ulong)file.SizeBytes),
                HeldBy(file),
                FileJson.Of(file).Pinned ? "pinned" : ""
            );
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
        foreach (var holder in Sorted(file))
            table.Add(new Cell(holder.Name, Tone.Strong), holder.Rack, holder.Address);
        table.Write(terminal);
    }
}
