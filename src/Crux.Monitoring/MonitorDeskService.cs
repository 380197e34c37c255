using Crux.Monitoring.Events;
using Crux.Monitoring.Logging;
using Crux.Monitoring.Surveys;
using Crux.Monitoring.Usage;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Monitoring;

/// <summary>What <c>crux</c> and its dashboard call on any node.</summary>
internal sealed class MonitorDeskService(
    OverviewSource overviews,
    SurveyDriver surveys,
    RecentLog log,
    LostNodes lost,
    NodeDisks disks
) : MonitorDesk.MonitorDeskBase
{
    public override Task<ListLostReply> ListLost(ListLostRequest request, ServerCallContext context) =>
        Task.FromResult(new ListLostReply { Nodes = { lost.List() } });

    public override Task<Overview> GetOverview(StateRequest request, ServerCallContext context) =>
        overviews.GetAsync(request, context.CancellationToken);

    public override Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context) =>
        request.Question?.SetLevel is null
            ? surveys.StartAsync(request, context.CancellationToken)
            : throw new RpcException(new Status(StatusCode.InvalidArgument, "Survey changes nothing. Call SetLevel."));

    public override Task<SurveyReply> SetLevel(SurveyRequest request, ServerCallContext context) =>
        surveys.StartAsync(request, context.CancellationToken);

    public override Task<DiskReply> GetDisk(DiskRequest request, ServerCallContext context) =>
        disks.AskAsync(request, prune: false, context);

    public override Task<DiskReply> PruneDisk(DiskRequest request, ServerCallContext context) =>
        disks.AskAsync(request, prune: true, context);

    public override Task<DaemonLog> GetDaemonLog(DaemonLogRequest request, ServerCallContext context) =>
        Task.FromResult(new DaemonLog { Lines = { log.Lines } });
}
