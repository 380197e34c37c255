using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux node</c>: who may be of the flock.</summary>
internal static class NodeCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("node", "Says who may be of the flock, and what this node says of itself.")
    {
        NodeAttributeCommands.CreateSet(terminal, options),
        NodeAttributeCommands.CreateUnset(terminal, options),
        Placement.ChangeCommands.CreateDrain(terminal, options),
        Placement.ChangeCommands.CreateUndrain(terminal, options),
        NodeSafeToStopCommand.Create(terminal, options),
        NodeIdentityCommand.Create(terminal, options),
        CreateList(terminal, options),
        NodeAdmissionCommand.Create(terminal, options),
        CreateOrder(terminal, options, "approve", OrderKind.Approve, "Lets nodes in that wait, or that were shut out.", "a node that 'crux node list' shows"),
        CreateOrder(terminal, options, "deny", OrderKind.Deny, "Shuts out nodes that wait to be let in.", "it is told so, and asks in vain"),
        CreateOrder(terminal, options, "revoke", OrderKind.Revoke, "Shuts members out, as 'crux trust revoke' does.", "a stolen machine; see 'crux key show' for when it is done"),
    };

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists the nodes that wait to be let in, and those that are shut out.")
        {
            Examples = [("crux node list", "who waits, and who was denied or revoked"), ("crux node list --json | jq -r '.pending[].id'", "their ids")],
        };
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => ListAsync(run, node, stop), token);
        });
        return command;
    }

    private static TaughtCommand CreateOrder(Terminal terminal, GlobalOptions options, string name, OrderKind kind, string what, string example)
    {
        var nodes = new Argument<string[]>("NODE") { Description = NodeNames.InWords, Arity = ArgumentArity.OneOrMore };
        var key = options.OperatorKey;
        var command = new TaughtCommand(name, what)
        {
            Examples = [($"crux node {name} node17 --operator-key prod.operator", example)],
        };
        command.Add(nodes);
        OperatorOrders.NeedKey(command, options);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            if (kind == OrderKind.Revoke)
                return run.AskAsync((node, stop) => TrustRevokeCommand.RevokeAsync(run, node, parsed.GetValue(key)!, parsed.GetValue(nodes)!, stop), token);
            return run.AskAsync((node, stop) => GiveAsync(run, node, name, kind, parsed.GetValue(key)!, parsed.GetValue(nodes)!, stop), token);
        });
        return command;
    }

    private static async Task<int> GiveAsync(
        CommandRun run, NodeConnection node, string name, OrderKind kind, string keyPath, string[] nodes, CancellationToken cancellationToken)
    {
        var ids = await NodeNames.FindAsync(node, nodes, cancellationToken);
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        if (kind == OrderKind.Approve)
            RefuseRevokedNames(nodes.Zip(ids), keys);
        var order = await OperatorOrders.GiveAsync(node, keyPath, kind, OrderNodes.Write(ids), cancellationToken);
        run.Answer(
            () => new OrderJson(name, order.Sequence, [.. ids.Select(id => id.ToString())]),
            terminal => terminal.Out.WriteLine($"Order {order.Sequence}, {name} {NodeNames.WithIds(nodes, ids)}, is given; {node.Spread}."));
        if (kind == OrderKind.Approve && keys.ShutOut.Any(it => it.Revoked && ids.Contains(NodeId.Read(it.NodeId.Span))))
            run.Warn("If the secret was replaced since a node was revoked, it comes back only with the new flock file, and a restart.");
        if (kind == OrderKind.Deny)
            run.Warn(KnownNodes.Forget(keyPath, ids));
        if (kind == OrderKind.Deny && keys.Generation == 0)
            run.Warn("This flock has no keys of its own yet: until it has, who holds the flock file reads it and speaks in it. They come with the leader that voters elect; see 'crux key show', and take the machine off the network till then.");
        else if (kind == OrderKind.Deny && ids.Except(keys.Pending.Select(it => NodeId.Read(it.NodeId.Span))).ToList() is { Count: > 0 } others)
            run.Warn($"A member that is denied keeps the keys in use, and reads what the others say; for new ones: 'crux node revoke {string.Join(' ', others)}'.");
        return ExitCode.Ok;
    }

    // A machine that was set up anew has the name and address of the stolen one, and until it has asked here they mean the stolen key.
    private static void RefuseRevokedNames(IEnumerable<(string Word, NodeId Id)> meant, GetKeysReply keys)
    {
        foreach (var (word, id) in meant.Where(it => !NodeId.TryParse(it.Word, out _)))
        {
            if (keys.ShutOut.FirstOrDefault(it => it.Revoked && NodeId.Read(it.NodeId.Span) == id) is { } revoked)
            {
                throw new Failure(ExitCode.Refused, $"Nothing was done: '{word}' is the key that order {revoked.Order} revoked. A machine that was set up anew has another, "
                    + $"which 'crux status' shows there. To trust the revoked one again, give its id: {id}.");
            }
        }
    }

    private static async Task<int> ListAsync(CommandRun run, NodeConnection node, CancellationToken cancellationToken)
    {
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        run.Answer(
            () => new AdmissionJson(
                keys.NeedsApproval ? "approve" : "open",
                keys.MembersNamed,
                [.. keys.Pending.Select(it => new PendingJson(Words.Hex(it.NodeId), it.Name, it.Address, it.WaitsFor.ToTimeSpan().TotalSeconds))],
                [.. keys.ShutOut.Select(it => new ShutOutJson(Words.Hex(it.NodeId), it.Name, it.Address, it.Order, it.Revoked))]),
            terminal =>
            {
                terminal.Out.WriteLine(keys.NeedsApproval ? "The operator approves each node." : "The flock file suffices to be let in.");
                if (keys.Pending.Count + keys.ShutOut.Count == 0)
                    return;
                var table = new TextTable("NAME", "ADDRESS", "STANDING", "ID");
                foreach (var waiting in keys.Pending)
                    table.Add(new Cell(waiting.Name, Tone.Strong), waiting.Address, $"waits for {SpanText.Brief(waiting.WaitsFor.ToTimeSpan())}", Words.Hex(waiting.NodeId));
                foreach (var it in keys.ShutOut)
                    table.Add(new Cell(Known(it.Name), Tone.Strong), Known(it.Address), $"{(it.Revoked ? "revoked" : "denied")} by order {it.Order}", Words.Hex(it.NodeId));
                table.Write(terminal);
            });
        if (keys.NeedsApproval && !keys.MembersNamed)
            run.Warn("The members are not named, or too much was ordered of nodes since: whoever stole the flock's keys passes a node of its own off as one. 'crux node admission approve --expect N' names them.");
        return ExitCode.Ok;
    }

    private static string Known(string word) => word.Length == 0 ? "-" : word;
}
