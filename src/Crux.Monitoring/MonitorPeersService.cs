using Crux.Monitoring.Surveys;
using Crux.Monitoring.Usage;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Monitoring;

/// <summary>What other nodes call.</summary>
internal sealed class MonitorPeersService(OverviewSource overviews, SurveyDriver surveys, NodeDisks disks)
    : MonitorPeers.MonitorPeersBase
{
    public override Task<Overview> GetOverview(StateRequest request, ServerCallContext context) =>
        Task.FromResult(
            overviews.Find(request)
                ?? throw new RpcException(
                    new Status(StatusCode.FailedPrecondition, "The scheduler is not running here.")
                )
        );

    public override Task<DiskReply> MeasureDisk(MeasureDiskRequest request, ServerCallContext context) =>
        disks.AnswerAsync(request.Prune, context.CancellationToken);

    public override Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context) =>
        surveys.RelayAsync(request, context.CancellationToken);
}
