using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Monitoring.Surveys;
using Crux.Node.Systems;
using Crux.Picket;
using Grpc.Core;

namespace Crux.Monitoring.Usage;

/// <summary>Answers <c>crux node disk</c>, for this node or by asking another. It needs no leader.</summary>
internal sealed class NodeDisks(NodeContext node, IPicket picket, SurveyDriver surveys)
{
    public async Task<DiskReply> AskAsync(DiskRequest request, bool prune, ServerCallContext context)
    {
        if (request.Node is not { } wanted || wanted.Id == node.Facts.Id.ToString())
            return await AnswerAsync(prune, context.CancellationToken);
        if (await surveys.FindAsync(wanted, context.CancellationToken) is not { Status: MemberStatus.Alive } member)
            throw Refusal($"{wanted.Name} is not reachable. See 'crux members'.");
        try
        {
            var peer = new MonitorPeers.MonitorPeersClient(node.Peers.Connect(member));
            return await peer.MeasureDiskAsync(new() { Prune = prune }, cancellationToken: context.CancellationToken);
        }
        catch (RpcException problem)
            when (problem.StatusCode != StatusCode.FailedPrecondition
                && !context.CancellationToken.IsCancellationRequested
            )
        {
            throw Refusal($"{member.Name} did not answer. See 'crux doctor {member.Name}'.");
        }
    }

    public async Task<DiskReply> AnswerAsync(bool prune, CancellationToken cancellationToken)
    {
        var name = node.View.Current.Find(node.Facts.Id)?.Name ?? node.Facts.Name;
        try
        {
            var use = await picket.MeasureDiskAsync(prune, cancellationToken);
            if (prune)
                node.Events.Publish(
                    "operator",
                    $"An operator removed {DiskText.Size(use.FreedBytes)} of what has ended on {name}."
                );
            return new() { Node = name, Use = use };
        }
        catch (InstanceRefusedException problem)
        {
            throw Refusal($"{name}: {problem.Message}");
        }
    }

    private static RpcException Refusal(string text) => new(new Status(StatusCode.FailedPrecondition, text));
}
