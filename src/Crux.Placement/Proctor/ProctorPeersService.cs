using Crux.Node.Systems;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Placement.Proctor;

/// <summary>Proctor, as the other nodes call it.</summary>
internal sealed class ProctorPeersService(ProctorSystem proctor) : ProctorPeers.ProctorPeersBase
{
    public override async Task Attend(
        IAsyncStreamReader<DeanReport> requestStream,
        IServerStreamWriter<ProctorMessage> responseStream,
        ServerCallContext context
    )
    {
        var driver = await proctor.GetDriverAsync(context.CancellationToken);
        try
        {
            await driver.Deans.AttendAsync(
                PeerCaller.Of(context),
                requestStream,
                responseStream,
                context.CancellationToken
            );
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException)
        {
            // The dean went away, which the driver has noted.
        }
    }

    public override async Task GetState(
        StateRequest request,
        IServerStreamWriter<PlacementState> responseStream,
        ServerCallContext context
    )
    {
        var state = (await proctor.GetDriverAsync(context.CancellationToken)).GetState(request);
        foreach (var part in StateParts.Split(state))
            await responseStream.WriteAsync(part, context.CancellationToken);
    }

    public override async Task<PreviewReply> Preview(PreviewRequest request, ServerCallContext context) =>
        PreviewSize.Fit(await (await proctor.GetDriverAsync(context.CancellationToken)).PreviewAsync(request));

    public override async Task<StopReply> CheckStops(StopQuery request, ServerCallContext context) =>
        await (await proctor.GetDriverAsync(context.CancellationToken)).CheckStopsAsync(request);
}
