using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Files;

namespace Crux.Cli.Files;

/// <summary><c>crux muster</c>: what is published, where it is held, and where it runs.</summary>
internal static class MusterCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var api = new Option<string?>("--api") { Description = "Only the versions of this api", HelpName = "API" };
        var instance = new Option<string?>("--instance") { Description = "Only this version", HelpName = "VERSION" };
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
        command
            .Reads(terminal, options, values => new MusterFilter(
                values.GetNonEmpty(api),
                values.Get(instance) is { } name ? PublishCommand.ParseInstance(name) : null
            ))
            .Answers(PublishedPrograms.ListAsync, listing => new MusterJson(listing.Records), Write);
        return command;
    }

    private static void Write(Terminal terminal, MusterFilter filter, PublishedListing listing)
    {
        var (rows, files) = listing;
        if (rows.Count == 0)
        {
            terminal.Out.WriteLine(
                filter.IsSet
                    ? "No published version matches. See 'crux muster' for all."
                    : "Nothing is published. Start with 'crux publish PATH --as VERSION'."
            );
            return;
        }
        var table = new TextTable("HORDE", "API", "VERSION", "FILE", "FUNCTION", "PUBLISHED", "HELD BY", "RUNNING ON");
        foreach (var row in rows)
        {
            table.Add(
                row.Horde,
                row.Api,
                new Cell(row.Instance, Tone.Strong),
                row.Filename,
                row.Function.Length > 0 ? row.Function : "-",
                $"{row.Timestamp[..row.Timestamp.IndexOf('.', StringComparison.Ordinal)]}Z",
                FilesCommand.HeldBy(files[row.Checksum].Select(FileJson.Of).FirstOrDefault()),
                row.Running.Count > 0 ? NameList.Brief(row.Running) : "-"
            );
        }
        table.Write(terminal);
    }
}
