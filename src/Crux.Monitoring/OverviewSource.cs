using Crux.Node.Systems;
using Crux.Placement.Proctor;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Monitoring;

/// <summary>Gets overviews from the leader, so that the full list of instances stays there.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class OverviewSource(NodeContext node, PlacementView placement)
{
    /// <summary>An overview is reused for so many times its cost, so that one question takes at most 5% of proctor's time.</summary>
    private const int ReuseFactor = 20;

    /// <summary>With more questions than this, the cache starts anew.</summary>
    private const int MaxCached = 32;

    private static readonly TimeSpan LeaderLimit = TimeSpan.FromSeconds(4),
        LongestReuse = TimeSpan.FromSeconds(10);

    private readonly Dictionary<StateRequest, (Overview Overview, Instant Until)> _cache = [];

    /// <summary>Null unless proctor runs on this node.</summary>
    public Overview? Find(StateRequest request)
    {
        lock (_cache)
        {
            var began = node.Clock.Now();
            if (_cache.TryGetValue(request, out var cached) && began < cached.Until)
                return cached.Overview;
            if (placement.FindState(Overviews.RequestFor(request)) is not { } state)
                return null;
            if (_cache.Count >= MaxCached)
                _cache.Clear();
            var (overview, now) = (Overviews.Of(state, request), node.Clock.Now());
            _cache[request] = (overview, Instant.Min(now + ((now - began) * ReuseFactor), now + LongestReuse));
            return overview;
        }
    }

    public async Task<Overview> GetAsync(StateRequest request, CancellationToken cancellationToken)
    {
        if (Find(request) is { } here)
            return here;
        try
        {
            if (node.View.Current is { Leader: { } id } view && id != view.Self && view.Find(id) is { } leader)
                return await new MonitorPeers.MonitorPeersClient(node.Peers.Connect(leader)).GetOverviewAsync(
                    request,
                    deadline: DateTime.UtcNow + LeaderLimit,
                    cancellationToken: cancellationToken
                );
        }
        catch (RpcException problem) when (problem.StatusCode is StatusCode.FailedPrecondition)
        {
            // Placement finds out why the leader has no proctor.
        }
        catch (Exception problem)
            when (problem is RpcException or ObjectDisposedException && !cancellationToken.IsCancellationRequested)
        {
            return Overviews.Of(
                new()
                {
                    Unavailable = "The leader did not answer. See 'crux leader'.",
                    Instances = { placement.ListOwn(request) },
                },
                request
            );
        }
        return Overviews.Of(await placement.GetStateAsync(Overviews.RequestFor(request), cancellationToken), request);
    }
}
