using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Crux.Contracts;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Placement.Operations;

/// <summary>Collects the logs of one service or list from the nodes that run it, for one call of <c>crux logs</c>.</summary>
internal sealed class FlockLogs(
    NodeContext node,
    NodeLogs ownLogs,
    ProctorQueries queries,
    LogConnections connections,
    LogRequest request
)
{
    /// <summary>The nodes that are read at once without following. The others wait for their turn.</summary>
    private const int MaxReadAtOnce = 32;

    /// <summary>The nodes that are followed, each of which takes a connection. A warning names the instances on the others.</summary>
    private const int MaxFollowed = 256;

    /// <summary>Nobody knows which nodes a service has run on, so all are asked for its past. In a larger flock the operator names one.</summary>
    private const int MaxAskedForPast = 512;

    /// <summary>A warning only counts further lost nodes.</summary>
    private const int MaxNamedLost = 3;

    /// <summary>Beyond this many instances, a follower forgets those that proctor has forgotten.</summary>
    private const int MaxRemembered = 10_000;

    /// <summary>How often a reader that follows looks for instances on further nodes.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2);

    private readonly PeerKeys _keys = new(node.View, node.Peers, node.Clock.Time);

    /// <summary>The nodes that are followed. Completing a node's task ends that.</summary>
    private readonly ConcurrentDictionary<NodeId, TaskCompletionSource> _open = [];

    private readonly ConcurrentDictionary<NodeId, LogPositions> _positions = [];

    /// <summary>Thrown at the end. Within a source it would become a warning.</summary>
    private Exception? _refusal;

    public async IAsyncEnumerable<LogPart> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var atOnce = request.Follow ? LogMerge.All : MaxReadAtOnce;
        await foreach (var part in LogMerge.ReadAsync(SourcesAsync(CancellationToken.None), atOnce, cancellationToken))
            yield return part;
        if (_refusal is not null)
            throw _refusal;
    }

    private static IAsyncEnumerable<LogPart> Warning(string text) =>
        new[] { new LogPart { Warning = text } }.ToAsyncEnumerable();

    private async IAsyncEnumerable<IAsyncEnumerable<LogPart>> SourcesAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var state = await LookAsync(cancellationToken);
        var asService = request.Clone();
        if (
            state is { Instances.Count: 0, Services.Count: 0 }
            && request is { IsList: false, HasIndex: false, Service: not "" }
        )
        {
            request.IsList = true;
            state = await LookAsync(cancellationToken);
        }
        // A time asks about the past, whichever instances ran then.
        request.IncludeStopped |= request.SinceUnixMs > 0 || request.UntilUnixMs > 0;
        var asksForPast = request.IncludeStopped;
        foreach (var gap in asksForPast || state.Instances.Count == 0 ? DescribeGaps(state) : [])
            yield return Warning(gap);
        if (state.Instances.Count == 0 && (state.Services.Count == 0 || !request.Follow))
        {
            yield return ReadPastOrRefuseAsync(asService, state, CancellationToken.None);
            yield break;
        }
        // If nothing of a service runs, the operator wants to know what its stopped instances said.
        var ended = state
            .Instances.GroupBy(instance => instance.Name)
            .Where(own => own.All(instance => instance.State == InstanceStates.Stopped))
            .Select(own => own.Key)
            .ToHashSet();
        if (request.UntilUnixMs > 0)
            DemandCurrentNodes("Until then, leave out --until.");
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
        if (asksForPast && node.View.Current.Size > MaxAskedForPast && request.Node.Length == 0)
            yield return Warning(
                "In a flock of this size, only the nodes with a known instance are asked. Name any other with --node."
            );
        if (!request.Follow)
        {
            request.IncludeForgotten = asksForPast;
            foreach (var source in ListOnce([.. instances, .. asksForPast ? ListMembers() : []], request))
                yield return source;
            yield break;
        }
        if (asksForPast)
            yield return ReadForgottenAsync(request, CancellationToken.None);
        await foreach (var source in FollowAsync(instances, state, cancellationToken))
            yield return source;
    }

    // Nobody knows which services have run on a lost node.
    private IEnumerable<string> DescribeGaps(PlacementState state)
    {
        var lost = state.Absent.Select(it => it.Node).Where(it => request.Node is "" || it == request.Node).ToList();
        foreach (var name in lost.Order(StringComparer.Ordinal).Take(MaxNamedLost))
            yield return $"{name} is missing, and so are the logs that it kept. See 'crux doctor {name}'.";
        if (lost.Count > MaxNamedLost)
            yield return $"{lost.Count} nodes are missing in all. See 'crux hold'.";
    }

    /// <summary>For a name of which no instance is known: it may be a service or a list that only the archives remember.</summary>
    private async IAsyncEnumerable<LogPart> ReadPastOrRefuseAsync(
        LogRequest asService,
        PlacementState state,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // The caller's own entries could name the services of another horde.
        request.Services.Clear();
        asService.Services.Clear();
        var hasOutput = false;
        foreach (var asked in request.IsList == asService.IsList ? [request] : new[] { asService, request })
        {
            await foreach (
                var part in hasOutput ? AsyncEnumerable.Empty<LogPart>() : ReadForgottenAsync(asked, cancellationToken)
            )
            {
                hasOutput |= !part.Output.IsEmpty;
                yield return part;
            }
        }
        if (hasOutput)
            yield break;
        var name = request.HasIndex ? $"{request.Service}.{request.Index}" : request.Service;
        var unknown =
            $"No instance of '{name}' is known{(request.Node.Length > 0 ? $" on {request.Node}" : "")}. {state.Unavailable}";
        _refusal = CallFault.Refused($"{unknown.TrimEnd()} See 'crux ps --all'.");
    }

    private IAsyncEnumerable<LogPart> ReadForgottenAsync(LogRequest like, CancellationToken cancellationToken)
    {
        var asked = new LogRequest(like)
        {
            Follow = false,
            IncludeForgotten = true,
            OnlyForgotten = true,
        };
        return LogMerge.ReadAsync(ListOnce(ListMembers(), asked).ToAsyncEnumerable(), MaxReadAtOnce, cancellationToken);
    }

    /// <summary>The members that may have an archive, each in the form of an instance on it.</summary>
    private List<InstanceState> ListMembers()
    {
        var view = node.View.Current;
        var asked =
            request.Node.Length > 0
                ? view.Members.Where(it => it.Name == request.Node || $"{it.Id}" == request.Node)
                : view.Members.Where(_ => view.Size <= MaxAskedForPast);
        return
        [
            // An older node has no archive, and would send its running instances again.
            .. asked
                .Where(it => !(ProtocolVersion.Of(it.Version) < ProtocolVersion.Current))
                .Select(it => new InstanceState
                {
                    NodeId = ByteString.CopyFrom(it.Id.ToArray()),
                    Node = it.Name,
                    Status = new() { Index = int.MaxValue },
                }),
        ];
    }

    // An older node would silently send nothing, or too much.
    private void DemandCurrentNodes(string advice)
    {
        foreach (var member in node.View.Current.Members.Where(it => it.Status == MemberStatus.Alive))
        {
            var version = ProtocolVersion.Of(member.Version);
            if (
                ProtocolVersion.FindRefusal($"The fulcrum on {member.Name}", version, ProtocolVersion.Current) is
                { } old
            )
                throw CallFault.Refused($"{old} {advice}");
        }
    }

    private void NameServices(PlacementState state, HashSet<string> ended)
    {
        DemandCurrentNodes("Until then, name one service.");
        // The caller's own entries could name the services of another horde.
        request.Services.Clear();
        foreach (var name in state.Services.Select(it => it.Name).Concat(state.Instances.Select(it => it.Name)))
            request.Services[name] = ended.Contains(name);
    }

    private IEnumerable<IAsyncEnumerable<LogPart>> ListOnce(List<InstanceState> instances, LogRequest asked)
    {
        var onePerNode = instances.OrderBy(instance => instance.Status.Index).DistinctBy(instance => instance.NodeId);
        foreach (var batch in onePerNode.Chunk(MaxReadAtOnce))
        {
            _keys.Seek(batch);
            foreach (var instance in batch)
                yield return ReadNodeAsync(instance, asked, CancellationToken.None);
        }
    }

    private async IAsyncEnumerable<IAsyncEnumerable<LogPart>> FollowAsync(
        List<InstanceState> instances,
        PlacementState first,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var followed = new FollowedNodes(MaxFollowed);
        var isComplete = true;
        var known = first.Instances.Select(instance => instance.Status.Id).ToHashSet();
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
            var state = await LookAsync(cancellationToken);
            // A short job may start and stop between two looks. With a position, its node sends it although it has stopped.
            var missed = state
                .Instances.Where(it => it.State == InstanceStates.Stopped && !known.Contains(it.Status.Id))
                .Where(it => !_open.ContainsKey(FollowedNodes.NodeOf(it)))
                .ToList();
            foreach (var instance in missed)
                _positions
                    .GetOrAdd(FollowedNodes.NodeOf(instance), _ => new())
                    .Note(new() { Id = instance.Status.Id, Next = 0 });
            instances =
            [
                .. state.Instances.Where(it => it.State is not (InstanceStates.Unknown or InstanceStates.Stopped)),
                .. missed,
            ];
            isComplete = (state.Unavailable + state.Holding).Length == 0;
            if (known.Count > MaxRemembered && isComplete)
                known.Clear();
            known.UnionWith(state.Instances.Select(instance => instance.Status.Id));
        }
    }

    private async Task<PlacementState> LookAsync(CancellationToken cancellationToken)
    {
        var wanted = new StateRequest
        {
            Service = request.IsList ? "" : request.Service,
            List = request.IsList ? request.Service : "",
            Node = request.Node,
            IncludeStopped = true,
            IncludeAbsent = true,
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
            ? ownLogs.ReadAsync(asked, cancellationToken)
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
