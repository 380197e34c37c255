using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Grpc.Core;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>What <c>crux alert</c> and <c>crux check</c> call on any node.</summary>
internal sealed class AlertDeskService(NodeContext node, ReceiverStore store, AlertAnswers own)
    : AlertDesk.AlertDeskBase
{
    /// <summary>A leader that has just died must leave this node the time to answer by itself.</summary>
    private static readonly TimeSpan LeaderLimit = TimeSpan.FromSeconds(5);

    private AlertPeers.AlertPeersClient? Leader =>
        ProctorLink.LeaderOf(node.View.Current) is { } leader && leader.Id != node.Facts.Id
            ? new(node.Peers.Connect(leader))
            : null;

    public override Task<Receiver> Add(NewReceiver request, ServerCallContext context) =>
        store.AddAsync(request, context.CancellationToken);

    public override Task<Receiver> Remove(ReceiverName request, ServerCallContext context) =>
        store.RemoveAsync(request.Name, context.CancellationToken);

    public override Task<Receiver> Mute(MuteRequest request, ServerCallContext context) =>
        store.MuteAsync(request, context.CancellationToken);

    // From the leader, because its way to the receiver is the one that counts.
    public override Task<Receiver> Test(ReceiverName request, ServerCallContext context) =>
        Leader
            ?.TestAsync(request, deadline: context.Deadline, cancellationToken: context.CancellationToken)
            .ResponseAsync ?? own.TestAsync(request.Name, context.CancellationToken);

    public override async Task<AlertListing> List(ListRequest request, ServerCallContext context) =>
        await TryLeaderAsync((leader, call) => leader.ListAsync(request, call), context)
        ?? await own.ListAsync(context.CancellationToken);

    public override async Task<ProblemListing> Check(AlertFilter request, ServerCallContext context) =>
        await TryLeaderAsync((leader, call) => leader.CheckAsync(request, call), context)
        ?? await own.CheckAsync(request, context.CancellationToken);

    private async Task<T?> TryLeaderAsync<T>(
        Func<AlertPeers.AlertPeersClient, CallOptions, AsyncUnaryCall<T>> start,
        ServerCallContext context
    )
        where T : class
    {
        try
        {
            var options = new CallOptions(
                deadline: DateTime.UtcNow + LeaderLimit,
                cancellationToken: context.CancellationToken
            );
            return Leader is { } leader ? await start(leader, options) : null;
        }
        catch (Exception problem)
            when (CallFault.IsOfNetwork(problem) && !context.CancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
