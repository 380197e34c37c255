using Crux.Operations.Services;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Operations.Flock;

/// <summary>The services that are down for as long as one node is, as a database is whose volume a drain has left there.</summary>
internal static class TiedServices
{
    /// <summary>Why the node must stay on, in sentences; null if every service can do without it.</summary>
    public static async Task<string?> JudgeAsync(Session session, string node, CancellationToken cancellationToken)
    {
        var client = new PlacementClient(session);
        PreviewReply loss;
        try
        {
            var request = new PreviewRequest { LostKey = "node", LostValue = node };
            loss = await client.Calls.PreviewAsync(request, client.Options(cancellationToken));
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unimplemented)
        {
            // The node runs without placement.
            return null;
        }
        catch (RpcException problem)
            when (problem.StatusCode is StatusCode.FailedPrecondition or StatusCode.Unavailable)
        {
            return $"It is not known which services need {node}. {problem.Status.Detail}";
        }
        if (loss.Down.Where(part => part.Kind == "service").ToList() is not [var first, ..] down)
            return null;
        return $"{PlacementText.Names([.. down.Select(part => part.Name)])} would be down until {node} is back: {first.Reason}. "
            + $"Run 'crux node drain {node} --move-volumes', or accept that with --allow-stop.";
    }
}
