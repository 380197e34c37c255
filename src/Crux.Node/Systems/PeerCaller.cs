using Grpc.Core;

namespace Crux.Node.Systems;

/// <summary>Identifies the caller of a peer service.</summary>
public static class PeerCaller
{
    /// <summary>The node whose key the TLS handshake proved.</summary>
    /// <exception cref="RpcException">The call did not come through the peers' port.</exception>
    public static NodeId Of(ServerCallContext context) => context.GetHttpContext().Connection.ClientCertificate is { } certificate
        ? NodeId.FromPublicKey(certificate.PublicKey.ExportSubjectPublicKeyInfo())
        : throw new RpcException(new Status(StatusCode.PermissionDenied, "Only nodes of the flock may call this service."));
}
