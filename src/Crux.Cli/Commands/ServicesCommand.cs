using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Protos;
using Google.Protobuf.Collections;

namespace Crux.Cli.Commands;

/// <summary><c>crux services</c>: everything that is registered.</summary>
internal static class ServicesCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("services", "Lists the flock's registered service endpoints.", Traits.InHorde | Traits.OnlyReads)
        {
            Examples =
            [
                ("crux services", "by api, newest version first"),
                ("crux services --json | jq '.services | length'", "how many"),
            ],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(ServiceRegistry.ListAsync, ServicesJson.Of, (screen, _, reply) => Write(reply.Entries, reply.Steward, screen));
        return command;
    }

    private static void Write(RepeatedField<Entry> entries, StewardState steward, Terminal terminal)
    {
        if (entries.Count == 0)
        {
            terminal.Out.WriteLine(steward == StewardState.Ready ? "No service is registered." : "This node knows of no service.");
            return;
        }
        var table = new TextTable("VERSION", "AT", "ADDRESS", "STATUS", "");
        foreach (var entry in entries)
            table.Add(new Cell(entry.Instance, Tone.Strong), entry.NetId, entry.Address, Paint.Of(entry.Status), entry.StatusReason);
        table.Write(terminal);
    }
}
