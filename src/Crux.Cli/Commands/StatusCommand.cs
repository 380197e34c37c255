using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Protos;
using Crux.Services.Operator;

namespace Crux.Cli.Commands;

/// <summary><c>crux status</c>: is this node well, is its flock, and if not, where to look.</summary>
internal static class StatusCommand
{
    /// <summary>Sources of unread datagrams shown to people; a screen has 24 lines.</summary>
    private const int MaxUnread = 4;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("status", "Shows the state of this node and its flock, with any warnings.", Traits.OnlyReads)
        {
            Examples = [("crux status", "start here when something is wrong"), ("crux status --json | jq .warnings", "exit code 1 means not started, no elected leader, or shut out; for a monitor, see 'crux check'")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(NodeCondition.GetAsync, StatusJson.Of, (screen, _, status) => Write(status, screen));
        return command;
    }

    private static void Write(GetStatusReply status, Terminal terminal)
    {
        void Line(string what, string text, Tone tone = Tone.Plain) =>
            terminal.Out.WriteLine($"{new Cell(what.PadRight(10), Tone.Faint).For(terminal)}{new Cell(text, tone).For(terminal)}");

        var node = status.Node;
        var unreachable = status.MembersUnreachable > 0 ? $", {status.MembersUnreachable} unreachable" : "";
        Line("node", $"{node.Name}  {node.Address}{(node.Rack.Length > 0 ? $"  rack {node.Rack}" : "")}  up {SpanText.Brief(status.Uptime.ToTimeSpan())}", Tone.Strong);
        Line("flock", $"{status.FlockId}, {status.MembersAlive} alive{unreachable}, {(status.Settled ? "settled" : "not settled")}", status.Settled ? Tone.Plain : Tone.Warn);
        if (!status.SealedAs.IsEmpty)
            Line("sealed", Words.Hex(status.SealedAs));
        if (status.LeaderId.IsEmpty)
            Line("leader", status.Outside ? "not seen: this node is outside" : "none", Tone.Bad);
        else
            Line("leader", $"{status.LeaderName} for {SpanText.Brief(status.LeaderFor.ToTimeSpan())}, {Words.GradeOf(status)}, {Words.TermOf(status)}{(status.LeaderId == node.NodeId ? " (this node)" : "")}");
        if (status.Voters.Count > 0)
            Line("voters", string.Join(", ", status.Voters));
        var keys = status.KeyGeneration == 0 ? "of the flock file" : $"generation {status.KeyGeneration}, {SpanText.Brief(status.KeyAge.ToTimeSpan())} old, epoch {status.KeyEpoch}";
        Line("keys", status.KeyNext == 0 ? keys : $"{keys}; {status.KeyNext} is coming, see 'crux key show'");
        var steward = Paint.Of(status.Steward);
        Line("registry", steward.Text, steward.Tone);
        Line("services", $"{status.LocalServices} here, {status.KnownServices} in its cache");
        Line("start-up", status.Booted ? "done" : "not done", status.Booted ? Tone.Good : Tone.Warn);
        if (status.Traffic is { } traffic)
        {
            Line("sent", $"{Words.Datagrams(traffic.DatagramsSent)}, {Words.Bytes(traffic.BytesSent)}");
            Line("received", $"{Words.Datagrams(traffic.DatagramsReceived)}, {Words.Bytes(traffic.BytesReceived)}; {Words.Number(traffic.DatagramsRejected)} rejected, {Words.Number(traffic.DatagramsDropped)} dropped");
        }
        foreach (var source in status.Unread.Take(MaxUnread))
            Line("unread", $"{Words.Datagrams(source.Count)} from {source.Address}: {UnreadReasons.Explain(source.Why)}, the last {SpanText.Brief(source.Ago.ToTimeSpan())} ago", Tone.Warn);
        if (status.Unread.Count > MaxUnread)
            Line("", $"and {status.Unread.Count - MaxUnread} more addresses; --json lists them");
        Line("id", Words.Hex(node.NodeId));
        Line("version", status.Version);
    }
}
