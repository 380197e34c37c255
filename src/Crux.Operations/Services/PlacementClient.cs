using System.Runtime.CompilerServices;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>The placement service of the node that a command asks. Each call has its own deadline, since commands may wait for minutes.</summary>
public sealed class PlacementClient(Session session)
{
    public Session Session => session;

    public NodeConnection Node => session.Node;

    public Placements.PlacementsClient Calls { get; } = new(session.Node.Invoker);

    /// <summary>For a call that reaches group info.</summary>
    public CallOptions Options(CancellationToken cancellationToken) => Node.WithinElection(cancellationToken);

    /// <summary>The whole answer. If the request asks for a summary it is one, also from a node without proctor.</summary>
    public async Task<PlacementState> GetStateAsync(StateRequest request, CancellationToken cancellationToken)
    {
        var state = new PlacementState();
        await foreach (var part in ReadStateAsync(request, cancellationToken))
            state.MergeFrom(part);
        if (request.SummarizeAbove > 0)
            InstanceSummary.Ensure(state, request);
        return state;
    }

    /// <summary>The answer in parts. <c>--timeout</c> limits the wait for each part, and does not count the caller's own time.</summary>
    public async IAsyncEnumerable<PlacementState> ReadStateAsync(
        StateRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var call = Calls.GetState(request, cancellationToken: cancellationToken);
        while (await MoveNextAsync(call.ResponseStream, cancellationToken))
            yield return call.ResponseStream.Current;
    }

    public async Task<List<ListState>> GetListsAsync(string name, CancellationToken cancellationToken)
    {
        using var call = Calls.GetLists(new GetListsRequest { Name = name }, Options(cancellationToken));
        return await call.ResponseStream.ReadAllAsync(cancellationToken).ToListAsync(cancellationToken);
    }

    private async Task<bool> MoveNextAsync(
        IAsyncStreamReader<PlacementState> parts,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(session.Timeout);
        try
        {
            return await parts.MoveNext(limit.Token);
        }
        catch (Exception problem)
            when (problem is RpcException or OperationCanceledException
                && limit.IsCancellationRequested
                && !cancellationToken.IsCancellationRequested
            )
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, "The node did not answer in time."));
        }
    }
}
