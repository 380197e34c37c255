using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Machines.Registry;
using Crux.Operations;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux leader</c>: who leads, and how the steward that comes with it stands.</summary>
internal static class LeaderCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("leader", "Shows the leader, the voters and the state of the registry.", Traits.OnlyReads)
        {
            Examples = [("crux leader", "exit code 1 if there is no leader"), ("crux leader --json | jq -r .address", "where")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(FlockLeader.FindAsync, LeaderAnswerJson.Of, Write);
        return command;
    }

    private static void Write(Terminal terminal, NoRequest _, FoundLeader found)
    {
        var (status, address, self) = found;
                if (status.LeaderId.IsEmpty)
                {
                    terminal.Out.WriteLine(OneLine.Of(status.Outside ? $"This node is outside of {status.FlockId}, and does not see who leads it." : $"{status.FlockId} has no leader."));
                    return;
                }
                terminal.Out.WriteLine($"{new Cell(status.LeaderName, Tone.Strong).For(terminal)} ({OneLine.Of(address)}) leads {OneLine.Of(status.FlockId)} for {SpanText.Brief(status.LeaderFor.ToTimeSpan())}{(self ? ": this node" : "")}.");
                terminal.Out.WriteLine(status.LeaderFenced ? $"Voters elected it: fenced, {Words.TermOf(status)}." : $"Nobody elected it yet: provisional, {Words.TermOf(status)}.");
                if (status.Voters.Count > 0)
                    terminal.Out.WriteLine($"The voters are {OneLine.Of(string.Join(", ", status.Voters))}.");
                terminal.Out.WriteLine($"Its registry is {Paint.Of(status.Steward).For(terminal)}.");
    }
}
