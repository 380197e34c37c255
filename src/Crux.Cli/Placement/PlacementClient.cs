using Crux.Cli.Files;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Cli.Placement;

/// <summary>The placement service of the node that a command asks. Each call has its own deadline, since commands may wait for minutes.</summary>
internal sealed class PlacementClient(CommandRun run, NodeConnection node)
{
    public CommandRun Run => run;

    public NodeConnection Node => node;

    public Placements.PlacementsClient Calls { get; } = new(node.Invoker);

    /// <summary>The action of a command that asks the placement service.</summary>
    public static Func<System.CommandLine.ParseResult, CancellationToken, Task<int>> Action(Terminal terminal, GlobalOptions options, Func<PlacementClient, CancellationToken, Task<int>> command) =>
        (parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => command(new PlacementClient(run, node), stop), token);
        };

    /// <summary>For a call that reaches group info.</summary>
    public CallOptions Options(CancellationToken cancellationToken) => MusterLookup.Within(node, cancellationToken);

    public async Task<PlacementState> GetStateAsync(StateRequest request, CancellationToken cancellationToken)
    {
        using var call = Calls.GetState(request, deadline: DateTime.UtcNow + run.Timeout, cancellationToken: cancellationToken);
        var state = new PlacementState();
        await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
            state.MergeFrom(part);
        return state;
    }

    public async Task<List<ListState>> GetListsAsync(string name, CancellationToken cancellationToken)
    {
        using var call = Calls.GetLists(new GetListsRequest { Name = name }, Options(cancellationToken));
        return await call.ResponseStream.ReadAllAsync(cancellationToken).ToListAsync(cancellationToken);
    }
}
