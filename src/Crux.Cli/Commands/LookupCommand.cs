using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux lookup</c>: whom a client on this node would call.</summary>
internal static class LookupCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var selector = new Argument<string>("SELECTOR") { Description = "An api ('galumph2': the best version wins) or one version ('galumph2_3'); 'crux://GROUP/NAME' for another group" };
        var why = new Option<bool>("--why") { Description = "Show every candidate, also those left out, with the reason" };
        var command = new TaughtCommand("lookup", "Shows which instances a client on this node would call, best first.",
            Traits.InHorde | Traits.OnlyReads)
        {
            Examples =
            [
                ("crux lookup galumph2", "who offers this api"),
                ("crux lookup galumph2_3 --why", "why this instance gets no calls"),
                ("crux lookup galumph2 --json | jq -r '.offers[0].service.address'", "the best one's address"),
            ],
        };
        command.Add(selector);
        command.Add(why);
        command.Reads(terminal, options, values => new LookupQuery(values.Get(selector)!, values.Get(why)))
            .Answers(ServiceRegistry.LookUpAsync, LookupJson.Of, (screen, query, found) => Write(found.Offers, query.Explains, screen));
        return command;
    }

    private static void Write(List<(int? Rank, Offer Offer)> ranked, bool why, Terminal terminal)
    {
        if (ranked.Count == 0)
            return;
        var table = why ? new TextTable("RANK", "VERSION", "AT", "ADDRESS", "STATUS", "WHY") : new TextTable("RANK", "VERSION", "AT", "ADDRESS", "STATUS");
        foreach (var (rank, offer) in ranked)
        {
            var entry = offer.Entry;
            Cell[] row =
            [
                rank is { } place ? $"{place}" : new Cell("-", Tone.Faint), new Cell(entry.Instance, rank is null ? Tone.Faint : Tone.Strong),
                entry.NetId, entry.Address, Paint.Of(entry.Status),
            ];
            table.Add(why ? [.. row, offer.Reason] : row);
        }
        table.Write(terminal);
    }
}
