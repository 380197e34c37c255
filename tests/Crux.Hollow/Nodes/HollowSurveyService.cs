using Crux.Monitoring;
using Crux.Monitoring.Surveys;
using Crux.Node.Systems;
using Crux.Picket;
using Grpc.Core;

namespace Crux.Hollow.Nodes;

/// <summary>Answers <c>crux top</c> through the real tree. Between two nodes of one process it uses no connection.</summary>
internal sealed class HollowSurveyService(NodeContext node, IPicket picket, HollowProcess process)
    : MonitorPeers.MonitorPeersBase
{
    public override Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context) => RelayAsync(request);

    private Task<SurveyReply> RelayAsync(SurveyRequest request) =>
        new SurveyTree(node.Facts.Id.ToString(), AnswerAsync, AskAsync, node.Clock.Time).RunAsync(request);

    private Task<SurveyReply> AnswerAsync(Question question)
    {
        var reply = new SurveyReply { Answered = 1 };
        if (question.Topic != Topic.Usage)
            return Task.FromResult(reply);
        var uses = picket.ReadUsage();
        reply.Nodes.Add(
            new NodeUsage
            {
                Name = node.Facts.Name,
                Cores = 1,
                MemoryTotalBytes = 1,
                Instances = uses.Count,
            }
        );
        reply.Instances.AddRange(
            uses.Select(use => new InstanceUsage
            {
                Id = use.Status.Id,
                Service = InstanceName.Parse(use.Status.Instance).Api,
                Instance = use.Status.Instance,
                Index = use.Status.Index,
                Node = node.Facts.Name,
            })
        );
        return Task.FromResult(reply);
    }

    private async Task<SurveyReply?> AskAsync(SurveyNode to, SurveyRequest request)
    {
        var address = SiteKeys.ParseAddress(to.Address);
        if (process.Find(address.ToIPAddress()) is { } near)
            return await new HollowSurveyService(near.Context, near.Picket, process).RelayAsync(request);
        try
        {
            var id = SiteKeys.ParseId(to.Id);
            var member = node.View.Current.Find(id)
                ?? new Member
                {
                    Id = id,
                    Name = to.Name,
                    Address = address,
                    Incarnation = 1,
                };
            var client = new MonitorPeers.MonitorPeersClient(node.Peers.Connect(member));
            return await client.SurveyAsync(request, deadline: DateTime.UtcNow.AddMilliseconds(request.WithinMs));
        }
        catch (Exception problem) when (problem is RpcException or ObjectDisposedException)
        {
            return null;
        }
    }
}
