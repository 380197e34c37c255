using System.Runtime.CompilerServices;
using Crux.Intent;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Operations;

/// <summary>Forwards an operator's questions to proctor.</summary>
internal sealed class ProctorQueries(NodeContext node, IGroupInfo info, DeanSystem dean)
{
    /// <summary>A dead leader answers nothing until the flock has noticed, and <c>crux</c> waits five seconds.</summary>
    private static readonly TimeSpan FirstAnswerLimit = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50),
        StoreLimit = TimeSpan.FromSeconds(2);

    /// <summary>Proctor's state, or else this node's own instances and the reason.</summary>
    public async Task<PlacementState> GetStateAsync(
        StateRequest request,
        CancellationToken cancellationToken,
        TimeSpan? within = null
    )
    {
        try
        {
            var state = new PlacementState();
            await foreach (var part in ReadPartsAsync(request, within ?? FirstAnswerLimit, cancellationToken))
                state.MergeFrom(part);
            return state;
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem) && !cancellationToken.IsCancellationRequested)
        {
            return DescribeOwn(request, problem).Merge();
        }
    }

    /// <summary>The same in parts, each passed on as it arrives.</summary>
    /// <exception cref="RpcException">Aborted, if proctor stops answering after the first part.</exception>
    public IAsyncEnumerable<PlacementState> RelayStateAsync(
        StateRequest request,
        CancellationToken cancellationToken
    ) =>
        StateParts.RelayAsync(
            ReadPartsAsync(request, FirstAnswerLimit, cancellationToken),
            problem => DescribeOwn(request, problem),
            cancellationToken
        );

    /// <summary>A preview that includes the last change of a list or a horde. Proctor learns of a change a moment after its command has ended.</summary>
    public async Task<PreviewReply> PreviewCurrentAsync(PreviewRequest request, CancellationToken cancellationToken)
    {
        var revision = await ReadListsRevisionAsync(cancellationToken);
        for (
            var until = node.Clock.Now() + FirstAnswerLimit;
            ;
            await Task.Delay(RetryPause, node.Clock.Time, cancellationToken)
        )
        {
            var reply = await PreviewAsync(request, cancellationToken);
            if (reply.ListsRevision >= revision)
                return reply;
            if (node.Clock.Now() < until)
                continue;
            reply.Warnings.Add(
                "The scheduler has not seen the last change of a list or a horde, so this leaves it out."
            );
            return reply;
        }
    }

    public async Task<PreviewReply> PreviewAsync(PreviewRequest request, CancellationToken cancellationToken)
    {
        if (request.EachNode || request.LostKey.Length > 0 || MayHaveReplicas(request.List))
            request.Store = await ReadVotersAsync(cancellationToken);
        if (request is { EachNode: true, Store: null })
            throw CallFault.Refused(
                "The store does not answer, so its store nodes are not known. See 'crux info status'."
            );
        try
        {
            return await (await ConnectAsync(cancellationToken)).PreviewAsync(
                request,
                cancellationToken: cancellationToken
            );
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem) && !cancellationToken.IsCancellationRequested)
        {
            throw CallFault.Refused(Explain(problem));
        }
    }

    /// <summary>What a change would stop, or else why proctor can't tell.</summary>
    public async Task<StopReply> CheckStopsAsync(StopQuery query, CancellationToken cancellationToken)
    {
        try
        {
            if (query.OwnNode)
                query.NodeId = ByteString.CopyFrom(node.Facts.Id.ToArray());
            var proctor = await ConnectAsync(cancellationToken);
            return await proctor.CheckStopsAsync(
                query,
                deadline: DateTime.UtcNow + FirstAnswerLimit,
                cancellationToken: cancellationToken
            );
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem) && !cancellationToken.IsCancellationRequested)
        {
            return new StopReply { Unavailable = "it does not answer" };
        }
    }

    private static string Explain(Exception problem) =>
        problem switch
        {
            RpcException { StatusCode: StatusCode.FailedPrecondition } refused => refused.Status.Detail,
            _ => "The scheduler did not answer. It runs on the flock's leader; see 'crux leader'.",
        };

    private static bool MayHaveReplicas(ListBody? list) =>
        list?.Source.Contains("copies", StringComparison.OrdinalIgnoreCase) is true;

    // Null if group info does not answer: proctor can preview without it.
    private async Task<StoreVoters?> ReadVotersAsync(CancellationToken cancellationToken)
    {
        var electors = node.View.Current.Voters.Select(id => ByteString.CopyFrom(id.ToArray()));
        if (node.Options.Etcd is not null)
            return new() { IsEtcd = true, Electors = { electors } };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(StoreLimit);
        try
        {
            var voters =
                from it in await KeeperQuery.ListAsync(info, limit.Token)
                where !it.Keeper.Learner
                select new Voter
                {
                    NodeId = it.Keeper.Node,
                    Node = it.Keeper.Name,
                    Healthy = KeeperHealth.IsHealthy(it),
                };
            return voters.Any() ? new() { Voters = { voters }, Electors = { electors } } : null;
        }
        catch (Exception problem)
            when (problem is GroupInfoException or OperationCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            return null;
        }
    }

    // 0 if group info does not answer: proctor can preview without it.
    private async Task<long> ReadListsRevisionAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(StoreLimit);
        try
        {
            return (await info.GetAsync(IntentKeys.ListsLock, limit.Token))?.Revision ?? 0;
        }
        catch (Exception problem)
            when (problem is GroupInfoException or OperationCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            return 0;
        }
    }

    private StateAnswer DescribeOwn(StateRequest request, Exception problem)
    {
        var instances = dean.Instances.Where(instance => InstanceStates.Matches(request, instance));
        return new StateAnswer(
            new PlacementState { Unavailable = Explain(problem) },
            Services: [],
            [.. instances],
            Volumes: []
        );
    }

    private async IAsyncEnumerable<PlacementState> ReadPartsAsync(
        StateRequest request,
        TimeSpan firstWithin,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(firstWithin);
        using var call = (await ConnectAsync(cancellationToken)).GetState(request, cancellationToken: limit.Token);
        await foreach (var part in call.ResponseStream.ReadAllAsync(limit.Token))
        {
            limit.CancelAfter(Timeout.InfiniteTimeSpan);
            yield return part;
        }
    }

    private async Task<ProctorPeers.ProctorPeersClient> ConnectAsync(CancellationToken cancellationToken)
    {
        if ((await node.Orders.LookAsync(cancellationToken)).Sealing.Uuid == 0)
            throw CallFault.Refused("The flock is not sealed, so it has no lists yet. Seal it with 'crux flock seal'.");
        var leader = ProctorLink.LeaderOf(node.View.Current)
            ?? throw CallFault.Refused(
                "The scheduler can't be asked, because this node knows no elected leader. See 'crux leader'."
            );
        return new ProctorPeers.ProctorPeersClient(node.Peers.Connect(leader));
    }
}
