using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Picket;
using Grpc.Core;

namespace Crux.Overlay;

/// <summary>Carries out the update on this node: checks each order's signature, hands over to the new build, and confirms a build on trial.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class NodeOverlayDriver
{
    /// <summary>How long a new daemon must be healthy before it is confirmed.</summary>
    private static readonly TimeSpan HealthyFor = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    private readonly IPicket _picket;
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _contacted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly NodeContext _node;
    private readonly OverlayHost _host;
    private readonly OverlayRolloutStore _rollouts;
    private readonly OverlayReporter _reporter;
    private readonly OverlayStore _store;
    private readonly NodeOverlay _overlay;
    private readonly BuildPreparations _builds;
    private readonly OverlayOrder? _trial;

    public NodeOverlayDriver(
        NodeContext node,
        IPicket picket,
        IPastiche pastiche,
        OverlayHost host,
        OverlayRolloutStore rollouts,
        OverlayReporter reporter,
        CancellationToken stopping
    )
    {
        _picket = picket;
        (_node, _host, _rollouts, _reporter) = (node, host, rollouts, reporter);
        _store = new OverlayStore(node.FlockDirectory);
        _overlay = new NodeOverlay(_store.Read(out var problem), host.Build, _store.Write);
        _builds = new BuildPreparations(_store, () => _overlay.State, node, pastiche, stopping);
        _trial = _overlay.State.Trial;
        if (problem is not null)
            reporter.StateUnreadable(problem);
    }

    public BuildFailure? Failure => _overlay.State.Failure;

    public async Task<NodeProgress> SyncAsync(SyncRequest request, CancellationToken cancellationToken)
    {
        if (OverlayRules.FindProblem(request.Order, _node.Facts.FlockId, _node.Operators.RoleOf) is { } problem)
            return new NodeProgress { Stage = NodeStage.Refused, Reason = $"It does not accept the order: {problem}." };
        _contacted.TrySetResult();
        var order = OverlayRules.Read(request.Order)!;
        // Group info decides whose turn it is, so a deposed coordinator restarts nobody.
        var restart =
            request.Restart
            && (await _rollouts.ReadAsync(cancellationToken)).Rollout is var stored
            && stored.Order == request.Order
            && stored.Turn == _node.Facts.Id.ToString()
            && stored.IsActive();
        return Take(order, request.CheckOnly, restart);
    }

    /// <summary>Confirms this build if it is on trial. It must first do all that the next update needs from it, and reach the launcher.</summary>
    public async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        if (_trial is null)
            return;
        await _picket.WatchAsync(cancellationToken).FirstAsync(cancellationToken);
        for (var since = _node.Clock.Now(); ; await Task.Delay(LookPeriod, _node.Clock.Time, cancellationToken))
        {
            if (!_host.IsHealthy())
                since = _node.Clock.Now();
            else if (
                _node.Clock.Now() - since >= HealthyFor
                && _contacted.Task.IsCompleted
                && await CanReadStoreAsync(cancellationToken)
            )
                break;
        }
        lock (_gate)
            _overlay.Confirm();
        var name = OverlayRules.NameOf(_trial);
        _reporter.Confirmed(name);
    }

    private NodeProgress Take(OverlayOrder order, bool checkOnly, bool restart)
    {
        lock (_gate)
        {
            try
            {
                var wasIdle = _overlay.State.Trial is null;
                var progress = _overlay.Take(order, checkOnly, restart, _builds.Look);
                if (wasIdle && progress.Stage == NodeStage.Restarting)
                {
                    var name = OverlayRules.NameOf(order);
                    _reporter.HandingOver(name);
                    _host.HandOver();
                }
                return progress;
            }
            catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
            {
                return new NodeProgress
                {
                    Stage = NodeStage.Refused,
                    Reason = $"It can't store the order: {refused.Message}",
                };
            }
        }
    }

    private async Task<bool> CanReadStoreAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _rollouts.ReadAsync(cancellationToken);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
