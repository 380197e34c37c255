using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Picket;
using Crux.Placement.Muster;
using Crux.Placement.Proctor;
using Crux.Plumbing;
using Crux.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Overlay;

/// <summary>Updates of fulcrum itself: this node's part, and the coordinator's while this node leads.</summary>
public sealed class OverlaySystem : INodeSystem
{
    /// <summary>Its name in the list of systems.</summary>
    public const string Name = "overlay";

    private readonly IGroupInfo _info;
    private readonly IPastiche _pastiche;
    private readonly IPicket _picket;
    private readonly TaskCompletionSource<NodeOverlayDriver?> _local = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly NodeContext _node;
    private readonly OverlayHost? _host;
    private readonly OverlayReporter _reporter;

    /// <summary>Without a <paramref name="host"/>, the node refuses every update.</summary>
    public OverlaySystem(
        NodeContext node,
        IGroupInfo info,
        IPicket picket,
        IPastiche pastiche,
        MusterSystem muster,
        ProctorSystem proctor,
        OverlayHost? host = null
    )
    {
        _info = info;
        _pastiche = pastiche;
        _picket = picket;
        (_node, _host, _reporter) = (node, host, new OverlayReporter(node.Loggers));
        Rollouts = new OverlayRolloutStore(info);
        Coordinator = new CoordinatorDriver(node, info, Rollouts, _reporter);
        proctor.FindRestarting = () => Coordinator.Restarting;
        muster.KeepInstances(async token =>
        {
            var (rollout, _) = await Rollouts.ReadAsync(token);
            return
            [
                .. new[] { rollout.Order, rollout.Previous }
                    .Select(OverlayRules.Read)
                    .Where(order => order is { Instance.Length: > 0 })
                    .Select(order => new InstanceUse(order!.Instance, "the update of fulcrum")),
            ];
        });
    }

    /// <inheritdoc/>
    public IReadOnlyList<Google.Protobuf.Reflection.ServiceDescriptor> OperatorServices => [Overlays.Descriptor];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings =>
        Local is { IsCompleted: true, Result.Failure: { } failure }
            ? [$"An update failed on this node. {failure.Reason} See 'crux update status fulcrum'."]
            : [];

    internal OverlayRolloutStore Rollouts { get; }

    internal CoordinatorDriver Coordinator { get; }

    internal Task<NodeOverlayDriver?> Local => _local.Task;

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) => services.AddSingleton(this);

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<OverlaysService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<OverlayPeersService>();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        var local = _host is null
            ? null
            : new NodeOverlayDriver(_node, _picket, _pastiche, _host, Rollouts, _reporter, stopping);
        _local.SetResult(local);
        await _info.WhenCreatedAsync(stopping);
        await Loops.UntilFirstEndsAsync(stopping, Coordinator.RunAsync, async token =>
        {
            await (local?.ConfirmAsync(token) ?? Task.CompletedTask);
            await Task.Delay(Timeout.InfiniteTimeSpan, token);
        });
    }
}
