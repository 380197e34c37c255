using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Placement.Operations;

/// <summary>Collects one service's logs from the nodes that run it, for one call of <c>crux logs</c>.</summary>
internal sealed class FlockLogs(NodeContext node, LogRequest request)
{
    /// <summary>The most nodes read at once. A node keeps only 64 channels to others.</summary>
    private const int MaxNodes = 32;

    /// <summary>How often a reader that follows looks for instances on further nodes.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<NodeId, bool> _open = [];

    public IAsyncEnumerable<LogPart> ReadAsync(CancellationToken cancellationToken) => LogMerge.ReadAsync(SourcesAsync(CancellationToken.None), inTurn: !request.Follow, cancellationToken);

    private async IAsyncEnumerable<IAsyncEnumerable<LogPart>> SourcesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var state = await LookAsync(includeStopped: true, cancellationToken);
        if (state.Instances.Count == 0 && (state.Services.Count == 0 || !request.Follow))
            throw PlacementFault.Refused($"No instance of '{request.Service}' is known{(request.Node.Length > 0 ? $" on {request.Node}" : "")}. {state.Unavailable} See 'crux ps --all'.".Replace("  ", " ", StringComparison.Ordinal));
        // If nothing runs, the operator wants to know what the stopped ones said.
        request.IncludeStopped |= state.Instances.Count > 0 && state.Instances.All(instance => instance.State == InstanceStates.Stopped);
        var nodes = NodesOf(state.Instances.Where(instance => request.IncludeStopped || instance.State != InstanceStates.Stopped));
        if (state.Unavailable.Length > 0)
            yield return Warning($"Only this node's instances are shown. {state.Unavailable}");
        if (nodes.Count > MaxNodes)
            yield return Warning($"Only {MaxNodes} of {nodes.Count} nodes are shown. Choose one with --node.");
        while (true)
        {
            foreach (var instance in nodes.Take(MaxNodes).Where(instance => _open.Count < MaxNodes && _open.TryAdd(NodeId.Read(instance.NodeId.Span), true)))
                yield return ReadNodeAsync(NodeId.Read(instance.NodeId.Span), instance.Node, CancellationToken.None);
            if (!request.Follow)
                yield break;
            await Task.Delay(LookPeriod, node.Clock.Time, cancellationToken);
            nodes = NodesOf((await LookAsync(includeStopped: false, cancellationToken)).Instances.Where(instance => instance.State != InstanceStates.Unknown));
        }
    }

    private static List<InstanceState> NodesOf(IEnumerable<InstanceState> instances) => [.. instances.OrderBy(instance => instance.Status.Index).DistinctBy(instance => instance.NodeId)];

    private static IAsyncEnumerable<LogPart> Warning(string text) => new[] { new LogPart { Warning = text } }.ToAsyncEnumerable();

    private Task<PlacementState> LookAsync(bool includeStopped, CancellationToken cancellationToken) =>
        new ProctorQueries(node).GetStateAsync(new StateRequest { Service = request.Service, Node = request.Node, IncludeStopped = includeStopped }, cancellationToken);

    private async IAsyncEnumerable<LogPart> ReadNodeAsync(NodeId id, string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var part in id == node.Facts.Id ? NodeLogs.ReadAsync(node, request, cancellationToken) : ReadPeerAsync(id, name, cancellationToken))
                yield return part;
        }
        finally
        {
            _open.TryRemove(id, out _);
        }
    }

    private async IAsyncEnumerable<LogPart> ReadPeerAsync(NodeId id, string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (node.View.Current.MayBeUnnamed(id))
            await node.Orders.MeetEverybodyAsync(cancellationToken);
        var away = new IOException($"{name} can't be reached, so its logs are missing. See 'crux doctor {name}'.");
        using var call = new DeanPeers.DeanPeersClient(node.Peers.Connect(node.View.Current.Find(id) ?? throw away)).ReadLogs(request, cancellationToken: cancellationToken);
        while (true)
        {
            try
            {
                if (!await call.ResponseStream.MoveNext(cancellationToken))
                    break;
            }
            catch (RpcException) when (!cancellationToken.IsCancellationRequested)
            {
                throw away;
            }
            yield return call.ResponseStream.Current;
        }
    }
}
