using Crux.Node.Security;
using Grpc.Core;

namespace Crux.Node.Systems;

/// <summary>Identifies the caller of a peer service.</summary>
public static class PeerCaller
{
    /// <summary>Whether a node makes the call, and not an operator or a local process.</summary>
    public static bool IsNode(ServerCallContext context) =>
        context.GetHttpContext() is { Connection.ClientCertificate: not null } http
        && http.Features.Get<OperatorSession>() is null;

    /// <summary>The node whose key the TLS handshake proved.</summary>
    /// <exception cref="RpcException">The call did not come through the peers' port.</exception>
    public static NodeId Of(ServerCallContext context) =>
        context.GetHttpContext().Connection.ClientCertificate is { } certificate
            ? NodeId.FromPublicKey(certificate.PublicKey.ExportSubjectPublicKeyInfo())
            : throw new RpcException(
                new Status(StatusCode.PermissionDenied, "Only nodes of the flock may call this service.")
            );
}
