using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock accept-loss</c>: members beyond a partition will not come back.</summary>
internal static class FlockAcceptLossCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var key = options.OperatorKey;
        var command = new TaughtCommand("accept-loss", "Removes all unreachable members when no majority is left to evict them. A removed node that is still alive rejoins.")
        {
            Examples = [("crux flock accept-loss --operator-key prod.operator", "after losing half of the machines; see 'crux members' first")],
        };
        command.NeedKey(options);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => AcceptAsync(run, node, parsed.GetValue(key)!, stop), token);
        });
        return command;
    }

    private static async Task<int> AcceptAsync(CommandRun run, NodeConnection node, string key, CancellationToken cancellationToken)
    {
        var reply = await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken));
        var lost = reply.Members.Where(member => member.Unreachable).ToList();
        var count = lost.Count + reply.UnnamedUnreachable;
        if (count == 0)
            throw new Failure(ExitCode.No, "No member is unreachable, so there is no loss to accept. See 'crux members'.");
        // The witness goes first; where they are too many to name, or some have no name here, all are meant.
        List<NodeId> named = [IdOf(reply.Members.Single(member => member.Self))];
        if (count < OrderNodes.MaxNodes && count == lost.Count)
            named.AddRange(lost.Select(IdOf));
        var order = await OperatorOrders.GiveAsync(node, key, OrderKind.AcceptLoss, OrderNodes.Write(named), cancellationToken);
        run.Answer(
            () => new OrderJson("accept-loss", order.Sequence, [.. lost.Select(member => Words.Hex(member.NodeId))]),
            terminal => terminal.Out.WriteLine($"{count} unreachable {(count == 1 ? "member is" : "members are")} given up."));
        return ExitCode.Ok;
    }

    private static NodeId IdOf(MemberInfo member) => NodeId.Read(member.NodeId.Span);
}
