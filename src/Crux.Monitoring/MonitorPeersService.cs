using Crux.Monitoring.Surveys;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Monitoring;

/// <summary>What other nodes call.</summary>
internal sealed class MonitorPeersService(OverviewSource overviews, SurveyDriver surveys) : MonitorPeers.MonitorPeersBase
{
    public override Task<Overview> GetOverview(StateRequest request, ServerCallContext context) =>
        Task.FromResult(overviews.Find(request) ?? throw new RpcException(new Status(StatusCode.FailedPrecondition, "Proctor is not running here.")));

    public override Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context) => surveys.RelayAsync(request, context.CancellationToken);
}
