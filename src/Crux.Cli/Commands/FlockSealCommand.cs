using System.CommandLine;
using System.Diagnostics;
using Crux.Cli.Json;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock seal</c>: from then on the flock mixes with no other.</summary>
internal static class FlockSealCommand
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var key = options.OperatorKey;
        var expect = new Option<uint?>("--expect") { Description = "Wait until this many nodes are members, then seal", HelpName = "N" };
        var solo = new Option<bool>("--solo") { Description = "Seal a flock of one node; refused while it sees another node" };
        var command = new TaughtCommand("seal", "Gives the flock a permanent identity. A sealed flock never merges with another sealed flock by itself.")
        {
            Examples =
            [
                ("crux flock seal --expect 40 --operator-key prod.operator", "once all 40 nodes are there"),
                ("crux flock seal --solo --operator-key prod.operator", "a flock of one machine"),
            ],
        };
        command.NeedKey(options);
        command.Add(expect);
        command.Add(solo);
        command.Validators.Add(result =>
        {
            // By what was written: a value that can't be read has an error of its own, and asking for it here would throw.
            if (result.GetResult(solo) is { Implicit: false } == result.GetResult(expect) is { Implicit: false })
                result.AddError("Say how many nodes there must be with --expect N, or --solo for this one alone: sealing too early can leave nodes outside.");
            else if (result.GetResult(expect) is { Tokens: [{ Value: "0" }] })
                result.AddError("--expect is at least 1.");
        });
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            var terms = new SealTerms(parsed.GetValue(expect) ?? 1, parsed.GetValue(solo));
            return run.AskAsync((node, stop) => SealAsync(run, node, parsed.GetValue(key)!, terms, stop), token);
        });
        return command;
    }

    private static async Task<GetSealingReply> WaitAsync(NodeConnection node, TimeSpan atMost, CancellationToken cancellationToken)
    {
        var patience = Stopwatch.StartNew();
        while (true)
        {
            var sealing = await node.Operator.GetSealingAsync(new GetSealingRequest(), node.Within(cancellationToken));
            if (!sealing.Uuid.IsEmpty || patience.Elapsed > atMost)
                return sealing;
            await Task.Delay(LookPeriod, cancellationToken);
        }
    }

    private static async Task<int> SealAsync(CommandRun run, NodeConnection node, string key, SealTerms terms, CancellationToken cancellationToken)
    {
        var patience = Stopwatch.StartNew();
        var order = await OperatorOrders.GiveAsync(node, key, OrderKind.Seal, terms.ToPayload(), cancellationToken);
        GetSealingReply sealing;
        try
        {
            // The last fifth of the time is for the answer.
            sealing = await WaitAsync(node, (0.8 * run.Timeout) - patience.Elapsed, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(ExitCode.Interrupted, $"Order {order.Sequence} stays valid for ten minutes and may still seal the flock. To change its terms, run the command again; follow it with 'crux flock show'.");
        }
        run.Answer(() => FlockJson.Of(sealing), screen => FlockShowCommand.Write(sealing, screen));
        if (!sealing.Uuid.IsEmpty)
            return ExitCode.Ok;
        run.Warn($"The order stays valid for ten minutes, unless the leader is restarted: {(sealing.WaitsFor.Length > 0 ? sealing.WaitsFor : "the leader has not written the birth record yet")}. Follow it with 'crux flock show'.");
        return ExitCode.No;
    }
}
