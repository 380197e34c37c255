using Grpc.Core;

namespace Crux.Pastiche.S3.Keys;

/// <summary>Describes this node's endpoint to other nodes.</summary>
internal sealed class S3PeerService(S3Endpoint own) : S3Peer.S3PeerBase
{
    public override Task<S3Endpoint> Describe(S3Empty request, ServerCallContext context) => Task.FromResult(own);
}
