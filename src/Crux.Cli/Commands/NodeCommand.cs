using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux node</c>: who may be of the flock.</summary>
internal static class NodeCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("node", "Manages the admission, attributes and identity of nodes.")
    {
        NodeAttributeCommands.CreateSet(terminal, options),
        NodeAttributeCommands.CreateUnset(terminal, options),
        Hordes.AssignCommand.Create(terminal, options),
        Placement.ChangeCommands.CreateDrain(terminal, options),
        Placement.ChangeCommands.CreateUndrain(terminal, options),
        Placement.HoldCommand.CreateForget(terminal, options),
        Monitoring.NodeDiskCommand.Create(terminal, options),
        NodeSafeToStopCommand.Create(terminal, options),
        NodeIdentityCommand.Create(terminal, options),
        CreateList(terminal, options),
        NodeAdmissionCommand.Create(terminal, options),
        CreateOrder(terminal, options, "approve", OrderKind.Approve, "Admits pending, denied or revoked nodes.", "a node that 'crux node list' shows"),
        CreateOrder(terminal, options, "deny", OrderKind.Deny, "Rejects pending nodes.", "the node is told, and its later requests are refused"),
        CreateOrder(terminal, options, "revoke", OrderKind.Revoke, "Revokes members; the same as 'crux trust revoke'.", "a stolen machine; see 'crux key show' for when it is done"),
    };

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists pending, denied and revoked nodes.", Traits.OnlyReads)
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
        command.NeedKey(options);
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
        var ids = await (kind == OrderKind.Approve ? NodeNames.FindLiveAsync(node, nodes, cancellationToken) : NodeNames.FindAsync(node, nodes, cancellationToken));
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
            run.Warn("This flock has no keys of its own yet, so anyone with the flock file can read and send its traffic. The first elected leader creates the keys; see 'crux key show', and disconnect the machine until then.");
        else if (kind == OrderKind.Deny && ids.Except(keys.Pending.Select(it => NodeId.Read(it.NodeId.Span))).ToList() is { Count: > 0 } others)
            run.Warn($"A denied member keeps the current keys and can still read the flock's traffic. To rotate them: 'crux node revoke {string.Join(' ', others)}'.");
        return ExitCode.Ok;
    }

    // A machine that was set up anew has the name and address of the stolen one, and until it has asked here they mean the stolen key.
    private static void RefuseRevokedNames(IEnumerable<(string Word, NodeId Id)> meant, GetKeysReply keys)
    {
        foreach (var (word, id) in meant.Where(it => !NodeId.TryParse(it.Word, out _)))
        {
            if (keys.ShutOut.FirstOrDefault(it => it.Revoked && NodeId.Read(it.NodeId.Span) == id) is { } revoked)
            {
                throw new Failure(ExitCode.Refused, $"Nothing was done: '{word}' is the key that order {revoked.Order} revoked. A reinstalled machine has a new key, "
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
            run.Warn("The members are not named, or the list is out of date: stolen flock keys could be used to add a node. 'crux node admission approve --expect N' names them.");
        return ExitCode.Ok;
    }

    private static string Known(string word) => word.Length == 0 ? "-" : word;
}
