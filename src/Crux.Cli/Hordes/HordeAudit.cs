using Crux.Cli.Files;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Hordes;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary>The part of <c>crux audit</c> about hordes.</summary>
internal static class HordeAudit
{
    public static async Task<int> ShowAsync(CommandRun run, NodeConnection node, CancellationToken cancellationToken)
    {
        var actions = await ReadAsync(node, cancellationToken);
        run.Answer(() => new AuditJson([], "", [], actions), TableOf(actions).Write);
        return ExitCode.Ok;
    }

    public static async Task<List<HordeActionJson>> ReadAsync(NodeConnection node, CancellationToken cancellationToken)
    {
        try
        {
            using var call = new HordeDesk.HordeDeskClient(node.Invoker).ListAudit(
                new(),
                node.WithinElection(cancellationToken)
            );
            return await call
                .ResponseStream.ReadAllAsync(cancellationToken)
                .Select(it => new HordeActionJson(Words.At(it.UnixMs), it.Horde, it.Node, it.Operator, it.What))
                .ToListAsync(cancellationToken);
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unimplemented)
        {
            return [];
        }
    }

    public static void Write(Terminal terminal, List<HordeActionJson> actions)
    {
        if (actions.Count == 0)
            return;
        terminal.Out.WriteLine();
        TableOf(actions).Write(terminal);
    }

    private static TextTable TableOf(List<HordeActionJson> actions)
    {
        var table = new TextTable("TAKEN", "HORDE", "NODE", "OPERATOR", "WHAT");
        actions.ForEach(it =>
            table.Add(
                it.TakenAt,
                it.Horde.Length > 0 ? it.Horde : "-",
                it.Node,
                new Cell(it.Operator, Tone.Strong),
                it.What
            )
        );
        return table;
    }
}
