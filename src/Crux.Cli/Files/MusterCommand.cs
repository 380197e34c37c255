using System.CommandLine;
using Crux.Cli.Text;
using Crux.Intent.Muster;
using Crux.Pastiche;
using Crux.Placement.Muster;
using Crux.Protos;

namespace Crux.Cli.Files;

/// <summary><c>crux muster</c>: what is published, where it is held, and where it runs.</summary>
internal static class MusterCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var api = UnsetVariable.Refuse(
            new Option<string?>("--api") { Description = "Only the instances of this api", HelpName = "API" }
        );
        var instance = PublishCommand.InstanceOption("--instance", "Only this instance");
        var command = new TaughtCommand(
            "muster",
            "Lists the published programs, and where each is held and running.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Options = { api, instance },
            Subcommands =
            {
                MusterChangeCommands.CreateRemove(terminal, options),
                MusterChangeCommands.CreateKeep(terminal, options, api),
                MusterChangeCommands.CreateApprove(terminal, options),
            },
            Examples =
            [
                ("crux muster", "by api, newest version first"),
                ("crux muster --api galumph2", "every version of one api"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                var filter = new ListMusterRequest
                {
                    Api = parsed.GetValue(api) ?? "",
                    Instance = parsed.GetValue(instance)?.ToString() ?? "",
                };
                return run.AskAsync((node, stop) => ShowAsync(run, node, filter, stop), token);
            }
        );
        return command;
    }

    private static async Task<int> ShowAsync(
        CommandRun run,
        NodeConnection node,
        ListMusterRequest filter,
        CancellationToken cancellationToken
    )
    {
        var found = await MusterLookup.ListAsync(node, filter, cancellationToken);
        var isFiltered = !filter.Equals(new ListMusterRequest());
        var within = node.WithinElection(cancellationToken);
        var listing =
            found.Count == 0
                ? new FileListing()
                : await new FileDesk.FileDeskClient(node.Invoker).ListAsync(
                    new ListFilesRequest { Checksums = { found.Select(it => it.Record.Checksum).Distinct() } },
                    within
                );
        var services = await node.Operator.ListServicesAsync(new ListServicesRequest(), within);
        var files = listing.Files.ToLookup(file => file.Checksum);
        var running = services.Entries.ToLookup(entry => entry.Instance, entry => entry.NetId.Split(':')[0]);
        var rows = found.ConvertAll(it =>
            Describe(
                it.Record,
                it.Entry.Publisher,
                files[it.Record.Checksum].FirstOrDefault(),
                running[it.Record.Instance]
            )
        );
        run.Answer(() => new MusterJson(rows), terminal => Write(rows, files, isFiltered, terminal));
        foreach (var (record, _, entry) in found.Where(it => it.Entry.Problem.Length > 0))
            run.Warn(
                $"{record.Instance} can't be used in a new list: {entry.Problem}. "
                    + (
                        MusterRules.NeedsApproval(record)
                            ? $"Run 'crux muster approve {record.Instance}'."
                            : "Run 'crux publish' again with the same files."
                    )
            );
        FilesCommand.WarnAbout(run, listing);
        if (found.Count > 0)
            run.Warn(Words.About(services.Steward, services.Note));
        return found.Count == 0 && isFiltered ? ExitCode.No : ExitCode.Ok;
    }

    private static MusterRecordJson Describe(
        MusterRecord record,
        string publisher,
        FileLocation? file,
        IEnumerable<string> running
    ) =>
        new(
            record.Horde,
            record.Api,
            record.Instance,
            record.Filename,
            record.Function,
            Words.At(record.PublishedUnixMs),
            record.Checksum,
            record.SizeBytes,
            record.Exec,
            record.SelfRegistering,
            publisher,
            file is null ? [] : FileJson.Of(file).Holders,
            [.. running.Distinct().Order(NaturalOrder.Instance)]
        );

    private static void Write(
        List<MusterRecordJson> rows,
        ILookup<string, FileLocation> files,
        bool isFiltered,
        Terminal terminal
    )
    {
        if (rows.Count == 0)
        {
            terminal.Out.WriteLine(
                isFiltered
                    ? "No published instance matches. See 'crux muster' for all."
                    : "Nothing is published. Start with 'crux publish PATH --as INSTANCE'."
            );
            return;
        }
        var table = new TextTable("HORDE", "API", "INSTANCE", "FILE", "FUNCTION", "PUBLISHED", "HELD BY", "RUNNING ON");
        foreach (var row in rows)
        {
            table.Add(
                row.Horde,
                row.Api,
                new Cell(row.Instance, Tone.Strong),
                row.Filename,
                row.Function.Length > 0 ? row.Function : "-",
                $"{row.Timestamp[..row.Timestamp.IndexOf('.', StringComparison.Ordinal)]}Z",
                FilesCommand.HeldBy(files[row.Checksum].FirstOrDefault()),
                row.Running.Count > 0 ? FilesCommand.Brief(row.Running) : "-"
            );
        }
        table.Write(terminal);
    }
}
