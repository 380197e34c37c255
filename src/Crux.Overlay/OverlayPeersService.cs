using Grpc.Core;

namespace Crux.Overlay;

/// <summary>Answers other nodes about updates of fulcrum.</summary>
internal sealed class OverlayPeersService(OverlaySystem system) : OverlayPeers.OverlayPeersBase
{
    public override async Task<NodeProgress> Sync(SyncRequest request, ServerCallContext context) =>
        await system.Local.WaitAsync(context.CancellationToken) is { } local
            ? await local.SyncAsync(request, context.CancellationToken)
            : new NodeProgress
            {
                Stage = NodeStage.Refused,
                Reason =
                    "It shares its process with other nodes, as in 'fulcrum up'. Only 'fulcrum run' can update itself.",
            };

    public override Task<OverlayStatus> GetStatus(OverlayQuery request, ServerCallContext context) =>
        system.Coordinator.DescribeAsync(context.CancellationToken);
}
