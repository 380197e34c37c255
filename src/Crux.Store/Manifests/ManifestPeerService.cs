using Crux.Node.Systems;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Manifests;

/// <summary>The manifest service for other nodes.</summary>
internal sealed class ManifestPeerService(ManifestSystem system) : ManifestPeer.ManifestPeerBase
{
    public override Task<SecretReply> ReadSecrets(SecretRequest request, ServerCallContext context) =>
        system.Delivery.ServeAsync(PeerCaller.Of(context), request, context.CancellationToken);

    public override Task<SecretMatches> CompareSecrets(SignedCandidates request, ServerCallContext context) =>
        system.Comparison.ServeAsync(request, context.CancellationToken);

    public override async Task<ManifestOutcome> SpreadKeys(SecretKeys request, ServerCallContext context)
    {
        await system.Holder.SpreadAsync(PeerCaller.Of(context), request, context.CancellationToken);
        return new ManifestOutcome { Succeeded = true };
    }

    public override Task<ManifestOutcome> HoldKeys(SecretKeys request, ServerCallContext context)
    {
        system.Holder.Hold(PeerCaller.Of(context), request);
        return Task.FromResult(new ManifestOutcome { Succeeded = true });
    }

    public override Task<SecretKeys> FetchKeys(SecretKeyIds request, ServerCallContext context) =>
        Task.FromResult(system.Holder.Share(PeerCaller.Of(context), request));

    public override Task<LayerReply> Explain(LayerRequest request, ServerCallContext context) =>
        system.Readers.AskHereAsync(request, context.CancellationToken);
}
