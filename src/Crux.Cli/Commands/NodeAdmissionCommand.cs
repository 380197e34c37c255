using System.CommandLine;
using Crux.Cli.Json;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux node admission</c>: whether the flock file suffices to be let in, and who is a member where it does not.</summary>
internal static class NodeAdmissionCommand
{
    /// <summary>Until every member has heard that nodes are approved, and whom one had let in before is in view here too.</summary>
    private static readonly TimeSpan TimeToSpread = TimeSpan.FromSeconds(1);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var mode = new Argument<string>("MODE") { Description = "open: the flock file suffices; approve: the operator approves each node" };
        mode.AcceptOnlyFromAmong("open", "approve");
        var expect = new Option<int?>("--expect") { Description = "With approve: sign the list of the current N members, so that stolen flock keys cannot add one", HelpName = "N" };
        var key = options.OperatorKey;
        var command = new TaughtCommand("admission", "Sets whether new nodes need an operator's approval to join.")
        {
            Examples =
            [
                ("crux node admission approve --expect 12 --operator-key prod.operator", "the 12 that are there stay members; others wait"),
                ("crux node admission open --operator-key prod.operator", "as it was"),
            ],
        };
        command.Add(mode);
        command.Add(expect);
        OperatorOrders.NeedKey(command, options);
        command.Validators.Add(result =>
        {
            if (result.GetResult(expect) is not { Implicit: false, Tokens: [var count] })
                return;
            if (result.GetResult(mode) is { Tokens: [{ Value: "open" }] })
                result.AddError("--expect goes with approve: open admission needs no list of members.");
            else if (int.TryParse(count.Value, out var members) && members is < 1 or > MemberRoll.MaxMembers)
                result.AddError($"--expect is 1 to {MemberRoll.MaxMembers}: in a larger flock members can't be named. Leave it out.");
        });
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => SetAsync(run, node, parsed.GetValue(key)!, parsed.GetValue(mode)!, parsed.GetValue(expect), stop), token);
        });
        return command;
    }

    private static async Task<int> SetAsync(CommandRun run, NodeConnection node, string keyPath, string mode, int? expected, CancellationToken cancellationToken)
    {
        // Asked before: once the order is given, no question that fails may make a failure of it.
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        if (expected is not null)
            await FindMembersAsync(node, expected.Value, cancellationToken);
        var approves = mode == "approve";
        var order = await OperatorOrders.GiveAsync(node, keyPath, OrderKind.Admission, new[] { approves ? (byte)1 : (byte)0 }, cancellationToken);
        run.Answer(() => new OrderJson("admission", order.Sequence, []), shown => shown.Out.WriteLine($"Admission is '{mode}' from now on, as soon as each member has heard of it."));
        if (approves && keys.Generation == 0)
            run.Warn("This flock has no keys of its own yet, so a pending node with the flock file can read its traffic. The first elected leader creates the keys; see 'crux key show'.");
        if (expected is not null)
            await NameAsync(run, node, keyPath, order.Sequence, expected.Value, cancellationToken);
        else if (approves)
            run.Warn("The members are not named: a member's stolen keys could be used to add another node. Once all are in view, name them with 'crux node admission approve --expect N'.");
        return ExitCode.Ok;
    }

    private static async Task NameAsync(CommandRun run, NodeConnection node, string keyPath, ulong admission, int expected, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(TimeToSpread, cancellationToken);
            foreach (var part in MemberRoll.Write(admission, await FindMembersAsync(node, expected, cancellationToken)))
                await OperatorOrders.GiveAsync(node, keyPath, OrderKind.Members, part, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(ExitCode.Interrupted, $"Order {admission} was accepted, but the members may no longer be named: run the command again.");
        }
        if (!run.IsJson)
            run.Terminal.Out.WriteLine($"The {expected} members are named.");
    }

    // Who is forgotten loses the flock's keys when they are next replaced, and who is one too many keeps them.
    private static async Task<IReadOnlyCollection<NodeId>> FindMembersAsync(NodeConnection node, int expected, CancellationToken cancellationToken)
    {
        var reply = await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken));
        var seen = reply.Members.Count + (int)reply.Unnamed;
        if (seen != expected)
            throw new Failure(ExitCode.Refused, $"{seen} members are in view, not {expected}, so none is named. Check 'crux members' for missing or unknown nodes, and run the command again.");
        if (reply.Unnamed > 0)
            throw new Failure(ExitCode.Refused, $"This node is still fetching the names of {reply.Unnamed} members, so none is named. Run the command again in a minute.");
        return [.. reply.Members.Select(member => NodeId.Read(member.NodeId.Span))];
    }
}
