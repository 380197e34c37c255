using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Placement.Replicas;

/// <summary>Takes the key of a node that has the other copy of a folder, and answers with this node's.</summary>
internal sealed class ReplicaPeersService(ReplicaDriver driver) : ReplicaPeers.ReplicaPeersBase
{
    public override async Task<ReplicaLinkEnd> ExchangeKeys(ReplicaLinkEnd request, ServerCallContext context)
    {
        try
        {
            var links = driver.Links ?? throw new InstanceRefusedException("This node keeps no copies.");
            return await links.AcceptAsync(PeerCaller.Of(context), request, context.CancellationToken);
        }
        catch (InstanceRefusedException problem)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, problem.Message));
        }
    }
}
