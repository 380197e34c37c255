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

    public override async Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context)
    {
        if (request.Question?.SetLevel is not null)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "Survey changes nothing. Call SetLevel."));
        var gap = lost.FindGap(request);
        var reply = await surveys.StartAsync(request, context.CancellationToken);
        if (gap is not null)
            reply.Warnings.Add(gap);
        return reply;
    }

    public override Task<SurveyReply> SetLevel(SurveyRequest request, ServerCallContext context) =>
        surveys.StartAsync(request, context.CancellationToken);

    public override Task<DiskReply> GetDisk(DiskRequest request, ServerCallContext context) =>
        disks.AskAsync(request, prune: false, context);

    public override Task<DiskReply> PruneDisk(DiskRequest request, ServerCallContext context) =>
        disks.AskAsync(request, prune: true, context);

    public override Task<DaemonLog> GetDaemonLog(DaemonLogRequest request, ServerCallContext context) =>
        Task.FromResult(new DaemonLog { Lines = { log.Lines } });
}
