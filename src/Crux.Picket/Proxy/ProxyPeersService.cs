using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Picket.Proxy;

/// <summary>Exchanges the keys of the gateways with other nodes.</summary>
internal sealed class ProxyPeersService(NodeContext node, GatewayDriver gateway) : ProxyPeers.ProxyPeersBase
{
    public override async Task<Introduction> Introduce(Introduction request, ServerCallContext context)
    {
        try
        {
            var member =
                request.Pin.Length == PinnedCertificate.PinSizeBytes
                    ? node.View.Current.Find(PeerCaller.Of(context))
                    : null;
            return (member is null ? null : await gateway.AdmitAsync(member, request.Pin, context.CancellationToken))
                ?? throw new RpcException(
                    new Status(
                        StatusCode.FailedPrecondition,
                        "The tunnel key is malformed, or belongs to another node."
                    )
                );
        }
        catch (InstanceRefusedException problem)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, problem.Message));
        }
    }
}
