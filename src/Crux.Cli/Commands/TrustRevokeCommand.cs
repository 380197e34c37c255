using System.CommandLine;
using Crux.Cli.Json;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust revoke</c>: nobody trusts a node any more, or some of the keys that it signed, from the order on.</summary>
internal static class TrustRevokeCommand
{
    public static TaughtCommand Create(Terminal terminal, GlobalOptions options)
    {
        var nodes = new Argument<string[]>("NODE") { Description = NodeNames.InWords, Arity = ArgumentArity.OneOrMore };
        var service = new Option<string?>("--service") { Description = "Only the keys of this instance ('galumph2_3') or client on these nodes; their processes take new ones", HelpName = "NAME" };
        var to = new Option<string?>("--to") { Description = "With --service: only the keys with which it calls this api or instance", HelpName = "NAME" };
        var forGood = new Option<bool>("--for-good") { Description = "With --service: also reject new keys, until 'crux trust restore'" };
        var command = new TaughtCommand("revoke", "Revokes nodes: ends their connections, removes their services and rotates the flock's keys. With --service, revokes only that service's keys.")
        {
            Examples = [("crux trust revoke node17 --service web --operator-key prod.operator", "a stolen key of a process: void everywhere, connections ended, a new one taken"), ("crux trust revoke node17 --operator-key prod.operator", "a stolen machine; then do what the command says"), ("crux node list", "shows its id, by which 'crux node approve' undoes it")],
        };
        command.Add(nodes);
        command.Add(service);
        command.Add(UnsetVariable.Refuse(to));
        command.Add(forGood);
        command.NeedKey(options);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            if (parsed.GetValue(service) is { } named)
            {
                return TrustKeyCommands.RevokeAsync(
                    run, parsed.GetValue(options.OperatorKey)!, new(parsed.GetValue(nodes)!, named, parsed.GetValue(to) ?? "", parsed.GetValue(forGood)), token);
            }
            if (parsed.GetValue(to) is not null || parsed.GetValue(forGood))
                return Task.FromResult(run.Fail(ExitCode.Usage, "--to and --for-good are about the keys of one service: name it with --service. A node is revoked as a whole."));
            return run.AskAsync((node, stop) => RevokeAsync(run, node, parsed.GetValue(options.OperatorKey)!, parsed.GetValue(nodes)!, stop), token);
        });
        return command;
    }

    /// <summary>Gives the order, and says what else is needed.</summary>
    public static async Task<int> RevokeAsync(CommandRun run, NodeConnection node, string keyPath, string[] nodes, CancellationToken cancellationToken)
    {
        var ids = await NodeNames.FindAsync(node, nodes, cancellationToken);
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        var order = await OperatorOrders.GiveAsync(node, keyPath, OrderKind.Revoke, OrderNodes.Write(ids), cancellationToken);
        run.Answer(
            () => new OrderJson("revoke", order.Sequence, [.. ids.Select(id => id.ToString())]),
            terminal => terminal.Out.WriteLine($"Order {order.Sequence}, revoke {NodeNames.WithIds(nodes, ids)}: each member that receives it ends their connections permanently; {node.Spread}."));
        run.Warn(KnownNodes.Forget(keyPath, ids));
        run.Warn(keys.Generation == 0
            ? "This flock has no keys of its own yet, so anyone with the flock file can read and send its traffic. The first elected leader creates the keys; see 'crux key show', and disconnect the machine until then."
            : "They can read the flock's traffic until the key rotation finishes, in a moment: see 'crux key show'.");
        if (!keys.NeedsApproval)
            run.Warn("Admission is open: anyone with that machine's flock file can rejoin under a new identity. Close that with 'crux node admission approve --expect N', then replace the file with 'crux secret replace --out NEW.flock'.");
        else if (keys.MembersNamed)
            run.Warn("Admission is by approval, and the members are named: the machine cannot have added other identities. Invalidate its flock file with 'crux secret replace --out NEW.flock'.");
        else
            run.Warn("Admission is by approval. The machine may have added other identities while it had the keys: look in 'crux members' for nodes that you don't know, and revoke them too; 'crux node admission approve --expect N' prevents that in future. Then invalidate its flock file with 'crux secret replace --out NEW.flock'.");
        return ExitCode.Ok;
    }
}
