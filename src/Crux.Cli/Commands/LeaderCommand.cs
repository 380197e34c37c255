using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Registry;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux leader</c>: who leads, and how the steward that comes with it stands.</summary>
internal static class LeaderCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("leader", "Shows the leader, the voters and the state of the registry (steward).", Traits.OnlyReads)
        {
            Examples = [("crux leader", "exit code 1 if there is no leader"), ("crux leader --json | jq -r .address", "where")],
        };
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => ShowAsync(run, node, stop), token);
        });
        return command;
    }

    private static async Task<int> ShowAsync(CommandRun run, NodeConnection node, CancellationToken cancellationToken)
    {
        var status = await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken));
        var members = await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken));
        var leads = !status.LeaderId.IsEmpty;
        var self = leads && status.LeaderId == status.Node.NodeId;
        var address = leads ? members.Members.FirstOrDefault(member => member.NodeId == status.LeaderId)?.Address ?? "" : "";
        var leading = status.LeaderFor.ToTimeSpan();
        run.Answer(
            () => new LeaderAnswerJson(LeaderJson.Of(status), address, self, TokenJson.Of(status.Token), Words.Of(status.Steward)),
            terminal =>
            {
                if (!leads)
                {
                    terminal.Out.WriteLine(OneLine.Of(status.Outside ? $"This node is outside of {status.FlockId}, and does not see who leads it." : $"{status.FlockId} has no leader."));
                    return;
                }
                terminal.Out.WriteLine($"{new Cell(status.LeaderName, Tone.Strong).For(terminal)} ({OneLine.Of(address)}) leads {OneLine.Of(status.FlockId)} for {SpanText.Brief(leading)}{(self ? ": this node" : "")}.");
                terminal.Out.WriteLine(status.LeaderFenced ? $"Voters elected it: fenced, {Words.TermOf(status)}." : $"Nobody elected it yet: provisional, {Words.TermOf(status)}.");
                if (status.Voters.Count > 0)
                    terminal.Out.WriteLine($"The voters are {OneLine.Of(string.Join(", ", status.Voters))}.");
                terminal.Out.WriteLine($"Its steward is {Paint.Of(status.Steward).For(terminal)}.");
            });
        if (status.Outside)
            run.Warn("Ask a member, or see 'crux status' for what keeps this node out.");
        else if (status.Unelected.Length > 0)
            run.Warn(status.Unelected);
        else if (!leads)
            run.Warn(status.Settled ? "Nodes agree on a leader by themselves; see 'crux watch' until one is there." : "The view has not settled yet. See 'crux members'.");
        else if (status.Steward == StewardState.Absent)
            run.Warn("This node has no connection to the leader's steward, so look-ups come from its cache. See 'crux doctor' if that lasts.");
        else if (status.Steward == StewardState.Rebuilding)
            run.Warn("A new steward is rebuilding the registry, which takes seconds. See 'crux watch'.");
        return leads ? ExitCode.Ok : ExitCode.No;
    }
}
