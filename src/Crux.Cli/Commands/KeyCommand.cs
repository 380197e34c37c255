using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Protos;
using Grpc.Core;

namespace Crux.Cli.Commands;

/// <summary><c>crux key</c>: the keys that the flock makes for itself.</summary>
internal static class KeyCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("key", "Shows and rotates the flock's encryption keys.")
    {
        CreateShow(terminal, options),
        CreateRotate(terminal, options),
    };

    private static TaughtCommand CreateShow(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("show", "Shows the key generation in use, its age, and the progress of a rotation.", Traits.OnlyReads)
        {
            Examples = [("crux key show", "no key is ever shown"), ("crux key show --json | jq .ageSeconds", "for a monitor")],
        };
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => ShowAsync(run, node, stop), token);
        });
        return command;
    }

    private static TaughtCommand CreateRotate(Terminal terminal, GlobalOptions options)
    {
        var key = options.OperatorKey;
        var exclude = new Option<string[]>("--exclude") { Description = $"Members not to wait for, in addition to those already excluded: {NodeNames.InWords}", HelpName = "NODE", DefaultValueFactory = _ => [] };
        var command = new TaughtCommand("rotate", "Rotates the flock's keys. Members switch to the new keys once all have them.")
        {
            Examples =
            [
                ("crux key rotate --operator-key prod.operator --timeout 1m", "waits until all is done, and shows how it goes"),
                ("crux key rotate --operator-key prod.operator --exclude node17", "does not wait for node17; it asks for the keys when it can"),
            ],
        };
        command.NeedKey(options);
        command.Add(exclude);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => RotateAsync(run, node, parsed.GetValue(key)!, parsed.GetValue(exclude)!, stop), token);
        });
        return command;
    }

    private static async Task<int> ShowAsync(CommandRun run, NodeConnection node, CancellationToken cancellationToken)
    {
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        Answer(run, keys);
        if (keys.Refused.Length > 0)
            run.Warn(keys.Refused);
        return ExitCode.Ok;
    }

    private static async Task<int> RotateAsync(CommandRun run, NodeConnection node, string keyPath, string[] excluded, CancellationToken cancellationToken)
    {
        var ids = await NodeNames.FindAsync(node, excluded, cancellationToken);
        var before = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        // An order takes the place of the one before: of two members that are stuck, each would be waited for again in turn.
        if (ids.Count > 0 && before.Excluded.Select(id => NodeId.Read(id.Span)).Except(ids).ToList() is { Count: > 0 } earlier)
        {
            run.Warn($"Still excluded by an earlier order: {string.Join(", ", earlier.Select(id => id.Brief))}. The command without --exclude waits for all.");
            ids = [.. ids, .. earlier];
        }
        // A generation that is on its way answers the order, however old it is: who stole a member's keys in the meantime has it too.
        var tooOld = before.Next > 0 ? $"Generation {before.Next} was made before this order. For newer keys, give the command again." : null;
        if (tooOld is not null && !run.IsJson)
            run.Terminal.Out.WriteLine($"Generation {before.Next} is already being distributed. Keep this command running: it orders newer keys once that generation is in use.");
        var keys = await OrderAndFollowAsync(run, node, keyPath, ids, before.Generation, tooOld, cancellationToken);
        if (tooOld is not null && keys.Generation == before.Next)
            keys = await OrderAndFollowAsync(run, node, keyPath, ids, before.Next, null, cancellationToken);
        Answer(run, keys);
        if (tooOld is not null && keys.Next == before.Next)
            run.Warn(tooOld);
        return Rotation.Tell(run, keys, keys.Generation > Math.Max(before.Generation, before.Next));
    }

    private static async Task<GetKeysReply> OrderAndFollowAsync(
        CommandRun run, NodeConnection node, string keyPath, IReadOnlyList<NodeId> excluded, uint inUse, string? tooOld, CancellationToken cancellationToken)
    {
        var order = await OperatorOrders.GiveAsync(node, keyPath, OrderKind.RotateKeys, OrderNodes.Write([.. excluded.Take(OrderNodes.MaxNodes)]), cancellationToken);
        foreach (var more in excluded.Chunk(OrderNodes.MaxNodes).Skip(1))
            await OperatorOrders.GiveAsync(node, keyPath, OrderKind.Exclude, OrderNodes.Write(more), cancellationToken);
        try
        {
            return await Rotation.FollowAsync(run, node, now => now.Generation > inUse, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(ExitCode.Interrupted, $"Order {order.Sequence} was accepted. {tooOld ?? "The rotation continues: follow it with 'crux key show'."}");
        }
        catch (RpcException) when (tooOld is not null)
        {
            throw new Failure(ExitCode.Timeout, $"Order {order.Sequence} was accepted, but the node then stopped answering. {tooOld}");
        }
    }

    private static void Answer(CommandRun run, GetKeysReply keys) => run.Answer(
        () => new KeysJson(
            keys.Generation, keys.Epoch, keys.Age.ToTimeSpan().TotalSeconds, keys.Outdated, Rotation.Hex(keys.SecretTag),
            keys.Next, keys.Holding, keys.Needed, [.. keys.Missing], keys.Refused.Length > 0 ? keys.Refused : null),
        terminal =>
        {
            terminal.Out.WriteLine($"{new Cell("in use", Tone.Strong).For(terminal)}  {Rotation.Describe(keys)}");
            var holders = keys.Needed == 0 ? "the leader counts who holds it" : $"{keys.Holding} of {keys.Needed} members hold it";
            if (keys.Next > 0)
                terminal.Out.WriteLine($"{new Cell("coming", Tone.Strong).For(terminal)}  generation {keys.Next}: {holders}");
            if (keys.Outdated)
                terminal.Out.WriteLine($"{new Cell("due", Tone.Strong).For(terminal)}     new keys, after a revocation, a new secret or an absence; this needs an elected leader, see 'crux leader'");
            terminal.Out.WriteLine($"{new Cell("secret", Tone.Strong).For(terminal)}  tag {Rotation.Hex(keys.SecretTag)}");
        });
}
