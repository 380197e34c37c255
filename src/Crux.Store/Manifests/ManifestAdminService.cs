using Crux.Documents;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Manifests;

/// <summary>The service for <c>crux manifest</c> and <c>crux secret</c>. No method returns a secret or its key.</summary>
internal sealed class ManifestAdminService(ManifestSystem system) : ManifestAdmin.ManifestAdminBase
{
    public override Task<ManifestOutcome> Commit(ManifestChange request, ServerCallContext context) =>
        system.Store.CommitAsync(request, context.CancellationToken);

    public override Task<ManifestOutcome> Delete(ManifestName request, ServerCallContext context) =>
        system.Store.DeleteAsync(request.App, context.CancellationToken);

    public override async Task<ManifestOutcome> Unlock(SecretKeys request, ServerCallContext context)
    {
        await system.Holder.DepositAsync(request, context.CancellationToken);
        return new ManifestOutcome { Succeeded = true };
    }

    public override Task<SecretMatches> Compare(SignedCandidates request, ServerCallContext context) =>
        system.Comparison.AskAsync(request, context.CancellationToken);

    public override Task<LayerReply> Explain(LayerRequest request, ServerCallContext context) =>
        ManifestRules.FindProblem(request.Key, "") is { } problem
            ? throw new GroupInfoException(InfoFault.Refused, $"The key is refused: {problem}.")
            : system.Readers.AskFlockAsync(request, context.CancellationToken);
}
