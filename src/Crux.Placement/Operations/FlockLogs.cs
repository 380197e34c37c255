using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Crux.Contracts;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Scheduling;

namespace Crux.Placement.Operations;

/// <summary>Collects the logs of one service or list from the nodes that run it, for one call of <c>crux logs</c>.</summary>
internal sealed class FlockLogs(
    NodeContext node,
    IPicket picket,
    ProctorQueries queries,
    LogConnections connections,
    LogRequest request
)
{
    /// <summary>The nodes that are read at once without following. The others wait for their turn.</summary>
    private const int MaxReadAtOnce = 32;

    /// <summary>The nodes that are followed, each of which takes a connection. A warning names the instances on the others.</summary>
    private const int MaxFollowed = 256;

    /// <summary>How often a reader that follows looks for instances on further nodes.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2);

    private readonly PeerKeys _keys = new(node.View, node.Peers, node.Clock.Time);

    /// <summary>The nodes that are followed. Completing a node's task ends that.</summary>
    private readonly ConcurrentDictionary<NodeId, TaskCompletionSource> _open = [];

    private readonly ConcurrentDictionary<NodeId, LogPositions> _positions = [];

    public IAsyncEnumerable<LogPart> ReadAsync(CancellationToken cancellationToken) =>
        LogMerge.ReadAsync(
            SourcesAsync(CancellationToken.None),
            request.Follow ? LogMerge.All : MaxReadAtOnce,
            cancellationToken
        );

    private static IAsyncEnumerable<LogPart> Warning(string text) =>
        new[] { new LogPart { Warning = text } }.ToAsyncEnumerable();

    private async IAsyncEnumerable<IAsyncEnumerable<LogPart>> SourcesAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var state = await LookAsync(includeStopped: true, cancellationToken);
        if (
            state is { Instances.Count: 0, Services.Count: 0 }
            && request is { IsList: false, HasIndex: false, Service: not "" }
        )
        {
            request.IsList = true;
            state = await LookAsync(includeStopped: true, cancellationToken);
        }
        if (state.Instances.Count == 0 && (state.Services.Count == 0 || !request.Follow))
        {
            var name = request.HasIndex ? $"{request.Service}.{request.Index}" : request.Service;
            var unknown =
                $"No instance of '{name}' is known{(request.Node.Length > 0 ? $" on {request.Node}" : "")}. {state.Unavailable}";
            throw CallFault.Refused($"{unknown.TrimEnd()} See 'crux ps --all'.");
        }
        // If nothing of a service runs, the operator wants to know what its stopped instances said.
        var ended = state
            .Instances.GroupBy(instance => instance.Name)
            .Where(own => own.All(instance => instance.State == InstanceStates.Stopped))
            .Select(own => own.Key)
            .ToHashSet();
        if (request.IsList)
            NameServices(state, ended);
        else
            request.IncludeStopped |= ended.Count > 0;
        var instances = state
            .Instances.Where(it =>
                request.IncludeStopped || it.State != InstanceStates.Stopped || ended.Contains(it.Name)
            )
            .ToList();
        if (state.Unavailable.Length > 0)
            yield return Warning($"Only this node's instances are shown. {state.Unavailable}");
        await foreach (
            var source in request.Follow
                ? FollowAsync(instances, cancellationToken)
                : ListOnce(instances).ToAsyncEnumerable()
        )
            yield return source;
    }

    private void NameServices(PlacementState state, HashSet<string> ended)
    {
        // An older node would silently send nothing.
        foreach (var member in node.View.Current.Members.Where(it => it.Status == MemberStatus.Alive))
        {
            var version = ProtocolVersion.Of(member.Version);
            if (
                ProtocolVersion.FindRefusal($"The fulcrum on {member.Name}", version, ProtocolVersion.Current) is
                { } old
            )
                throw CallFault.Refused($"{old} Until then, name one service.");
        }
        // The caller's own entries could name the services of another horde.
        request.Services.Clear();
        foreach (var name in state.Services.Select(it => it.Name).Concat(state.Instances.Select(it => it.Name)))
            request.Services[name] = ended.Contains(name);
    }

    private IEnumerable<IAsyncEnumerable<LogPart>> ListOnce(List<InstanceState> instances)
    {
        var onePerNode = instances.OrderBy(instance => instance.Status.Index).DistinctBy(instance => instance.NodeId);
        foreach (var batch in onePerNode.Chunk(MaxReadAtOnce))
        {
            _keys.Seek(batch);
            foreach (var instance in batch)
                yield return ReadNodeAsync(instance, request, CancellationToken.None);
        }
    }

    private async IAsyncEnumerable<IAsyncEnumerable<LogPart>> FollowAsync(
        List<InstanceState> instances,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var followed = new FollowedNodes(MaxFollowed);
        var isComplete = true;
        while (true)
        {
            var step = followed.Choose(instances, [.. _open.Keys], isComplete);
            foreach (var warning in step.Warnings)
                yield return Warning(warning);
            foreach (var id in step.Close)
            {
                _positions.TryRemove(id, out _);
                if (_open.TryRemove(id, out var closed))
                    closed.SetResult();
            }
            _keys.Seek(step.Open);
            foreach (var instance in step.Open)
            {
                var closed = _open[FollowedNodes.NodeOf(instance)] = new(
                    TaskCreationOptions.RunContinuationsAsynchronously
                );
                yield return FollowNodeAsync(instance, closed, CancellationToken.None);
            }

            await Task.Delay(LookPeriod, node.Clock.Time, cancellationToken);
            var state = await LookAsync(includeStopped: false, cancellationToken);
            instances = [.. state.Instances.Where(instance => instance.State != InstanceStates.Unknown)];
            isComplete = (state.Unavailable + state.Holding).Length == 0;
        }
    }

    private async Task<PlacementState> LookAsync(bool includeStopped, CancellationToken cancellationToken)
    {
        var wanted = new StateRequest
        {
            Service = request.IsList ? "" : request.Service,
            List = request.IsList ? request.Service : "",
            Node = request.Node,
            IncludeStopped = includeStopped,
        };
        if (request.HasIndex)
            wanted.Index = request.Index;
        return await queries.GetStateAsync(wanted, cancellationToken);
    }

    private IAsyncEnumerable<LogPart> ReadNodeAsync(
        InstanceState instance,
        LogRequest asked,
        CancellationToken cancellationToken
    ) =>
        FollowedNodes.NodeOf(instance) == node.Facts.Id
            ? NodeLogs.ReadAsync(node, picket, asked, cancellationToken)
            : new PeerLogs(node.View, _keys, connections).ReadAsync(instance, asked, cancellationToken);

    private async IAsyncEnumerable<LogPart> FollowNodeAsync(
        InstanceState instance,
        TaskCompletionSource closed,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        try
        {
            var positions = _positions.GetOrAdd(FollowedNodes.NodeOf(instance), _ => new());
            var parts = ReadNodeAsync(instance, positions.Resume(request), CancellationToken.None);
            await foreach (var part in LogMerge.UntilAsync(parts, closed.Task, cancellationToken))
            {
                positions.Note(part);
                if (!part.Output.IsEmpty || part.Warning.Length > 0)
                    yield return part;
            }
        }
        finally
        {
            _open.TryRemove(KeyValuePair.Create(FollowedNodes.NodeOf(instance), closed));
        }
    }
}
