using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux members</c>: the flock as this node sees it.</summary>
internal static class MembersCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("members", "Lists the flock's nodes as this node sees them.", Traits.OnlyReads)
        {
            Examples =
            [
                ("crux members", "by name, with leader and unreachable ones marked"),
                ("crux members --json | jq -r '.members[].address'", "every address"),
            ],
        };
        var attributes = new Option<bool>("--attributes") { Description = "Also fetch each member's attributes: cores, memory, and those from 'crux node set'" };
        command.Add(attributes);
        command.Reads(terminal, options, values => values.Get(attributes))
            .Answers(FlockMembers.ListAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, bool withAttributes, MembersJson answer)
    {
        var members = answer.Members;

        // A version is unknown until the member has told it.
        string[] version = members.Any(member => member.Version.Length > 0) ? ["VERSION"] : [];
        var table = new TextTable(["NAME", "ADDRESS", "STATUS", "RACK", .. version, "IN VIEW", ""]);
        foreach (var member in members)
        {
            table.Add(
            [
                new Cell(member.Name, Tone.Strong), member.Address,
                member.Status == "unreachable" ? new Cell("unreachable", Tone.Bad) : new Cell("alive", Tone.Good),
                member.Rack.Length > 0 ? member.Rack : "-",
                .. version.Select(_ => new Cell(member.Version)),
                SpanText.Brief(TimeSpan.FromSeconds(member.InViewSeconds)),
                string.Join(", ", new[] { member.Leader ? "leader" : "", member.Self ? "this node" : "" }.Where(mark => mark.Length > 0)),
            ]);
        }
        table.Write(terminal);
        if (!withAttributes)
            return;
        terminal.Out.WriteLine();
        var said = new TextTable("NAME", "ATTRIBUTES");
        foreach (var member in members)
            said.Add(new Cell(member.Name, Tone.Strong), member.Attributes.Count == 0 ? "-" : string.Join(' ', member.Attributes.OrderBy(it => it.Key, StringComparer.Ordinal).Select(it => $"{it.Key}={it.Value}")));
        said.Write(terminal);
    }
}
