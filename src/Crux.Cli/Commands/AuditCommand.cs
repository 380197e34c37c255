using System.CommandLine;
using Crux.Cli.Hordes;
using Crux.Cli.Placement;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux audit</c>: what the operator ordered, as this node has it.</summary>
internal static class AuditCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("audit", "Lists the signed operator orders that this node accepted, and verifies them.",
            Traits.InHorde | Traits.OnlyReads)
        {
            Examples = [("crux audit", "oldest first"), ("crux audit --json | jq '.orders[] | select(.verified | not)'", "what this flock's operator did not sign")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(OrderAudit.ReadAsync, trail => trail.Entries, Write);
        return command;
    }

    private static string Shown(AuditOrderJson order) => order.Overruled ? $"(overruled) {order.What}"
        : order.Nodes.Count == 0 ? order.What
        : string.Join(", ", order.Nodes.Select(node => node.Name.Length > 0 ? $"{node.Name} ({node.Id})" : node.Id));

    private static void Write(Terminal terminal, NoRequest request, AuditListing trail)
    {
        var (orders, _, commands, ofHordes) = trail.Entries;
        if (trail.IsOfHorde)
        {
            HordeAuditTable.TableOf(ofHordes).Write(terminal);
            return;
        }

                if (orders.Count == 0)
                {
                    terminal.Out.WriteLine("This node knows of no operator orders.");
                    return;
                }
                var table = new TextTable("TAKEN", "SEQUENCE", "SIGNED", "ORDER", "WHAT");
                foreach (var order in orders)
                    table.Add(order.TakenAt, $"{order.Sequence}", order.Verified ? new Cell(order.SignedBy, Tone.Good) : new Cell("not by us", Tone.Bad), new Cell(order.Kind, Tone.Strong), Shown(order));
                table.Write(terminal);
                CommandAuditTable.Write(terminal, [.. commands]);
                HordeAuditTable.Write(terminal, ofHordes);
    }
}
