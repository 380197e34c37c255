using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Overlay;

/// <summary>Serves <c>crux update fulcrum</c> on any node.</summary>
internal sealed class OverlaysService(OverlaySystem system, NodeContext node, IGroupInfo info) : Overlays.OverlaysBase
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(200),
        ForwardLimit = TimeSpan.FromSeconds(5);

    public override async Task Start(
        StartOverlayRequest request,
        IServerStreamWriter<CheckProgress> responseStream,
        ServerCallContext context
    )
    {
        var token = context.CancellationToken;
        if (FindProblem(request.Order) is { } problem)
            throw new RpcException(new Status(StatusCode.PermissionDenied, $"The update was refused: {problem}."));
        DemandOlder((await system.Rollouts.ReadAsync(token)).Rollout);
        var members = node.View.Current.Members;
        await CheckAsync(request.Order, responseStream, token);
        if ((await Store.KeeperQuery.ListAsync(info, token)).Count == 1)
            await responseStream.WriteAsync(
                new CheckProgress
                {
                    Warning =
                        "The store is unavailable while its only store node restarts. A flock of three nodes avoids that.",
                },
                token
            );
        await system.Rollouts.ChangeAsync(
            rollout =>
                DemandOlder(rollout)
                    .Supersede(request.Order, node.View.Current.Members.UnionBy(members, member => member.Id)),
            token
        );

        OverlayRollout DemandOlder(OverlayRollout stored) =>
            FindProblem(stored.Order) is null
            && OverlayRules.Read(stored.Order)!.Sequence >= OverlayRules.Read(request.Order)!.Sequence
                ? throw CallFault.Refused(
                    "A newer update of fulcrum was ordered meanwhile. See 'crux update status fulcrum'."
                )
                : stored;
    }

    public override async Task<OverlayStatus> Pause(OverlayQuery request, ServerCallContext context)
    {
        await system.Rollouts.ChangeAsync(
            rollout =>
                rollout.IsActive() || rollout.Phase == OverlayPhase.Paused
                    ? new OverlayRollout(rollout) { Phase = OverlayPhase.Paused }
                    : throw CallFault.Refused("No update of fulcrum is running. See 'crux update status fulcrum'."),
            context.CancellationToken
        );
        return await GetStatus(request, context);
    }

    public override async Task<OverlayStatus> GetStatus(OverlayQuery request, ServerCallContext context)
    {
        try
        {
            if (CoordinatorDriver.CoordinatorOf(node.View.Current) is { } coordinator)
                return await new OverlayPeers.OverlayPeersClient(node.Peers.Connect(coordinator)).GetStatusAsync(
                    request,
                    deadline: DateTime.UtcNow + ForwardLimit,
                    cancellationToken: context.CancellationToken
                );
        }
        catch (Exception problem)
            when (CallFault.IsOfNetwork(problem) && !context.CancellationToken.IsCancellationRequested)
        {
            // The stored record still says what was ordered.
        }
        var status = await system.Coordinator.DescribeAsync(context.CancellationToken);
        foreach (var member in status.Nodes)
            member.Stage = NodeStage.Unknown;
        status.Obstacle = "No elected leader answers. See 'crux leader'.";
        return status;
    }

    private string? FindProblem(ByteString order) =>
        OverlayRules.FindProblem(order, node.Facts.FlockId, node.Operators.RoleOf);

    private async Task CheckAsync(
        ByteString order,
        IServerStreamWriter<CheckProgress> progress,
        CancellationToken cancellationToken
    )
    {
        var survey = new NodeSurvey(node, order, checkOnly: true);
        for (
            var deadline = node.Clock.Now() + BuildPreparations.FetchLimit;
            ;
            await Task.Delay(LookPeriod, node.Clock.Time, cancellationToken)
        )
        {
            await survey.RefreshAsync("", cancellationToken);
            var nodes = survey.Describe(new OverlayRollout());
            if (nodes.Find(it => it.Stage == NodeStage.Refused) is { } refusing)
                throw CallFault.Refused(
                    $"{refusing.Name} refused the update, and nothing was stopped. {refusing.Reason}"
                );
            var open = nodes.FindAll(it => it.Stage == NodeStage.Checking);
            await progress.WriteAsync(
                new CheckProgress { Checked = nodes.Count - open.Count, Nodes = nodes.Count },
                cancellationToken
            );
            if (open.Count == 0)
                return;
            if (node.Clock.Now() > deadline)
                throw CallFault.Refused(
                    $"{open[0].Name} has not fetched the build in time, and nothing was stopped. Try again."
                );
        }
    }
}
