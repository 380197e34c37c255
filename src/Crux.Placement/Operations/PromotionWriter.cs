using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Scheduling.Changes;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Placement.Operations;

/// <summary>Writes an operator's choice of the copy that serves.</summary>
internal sealed class PromotionWriter(NodeContext node, IGroupInfo info, ProctorQueries queries, IntentReader reader)
{
    public async Task<IntentReply> PromoteAsync(PromoteRequest request, CancellationToken cancellationToken)
    {
        // The record first: if the copies change it after this, the swap fails.
        var intent = await reader.ReadAsync(cancellationToken);
        var state = await queries.GetStateAsync(new() { IncludeVolumes = true, OnlySummary = true }, cancellationToken);
        if (state.Unavailable + state.Holding is { Length: > 0 } obstacle)
            throw CallFault.Refused(obstacle);
        var name = HordeNames.LocalOf(request.Volume);
        var volumes = state.Volumes.Where(it => it.Id == request.Volume).ToList();
        if (volumes.Count == 0 || !VolumeId.TryParse(request.Volume, out var id))
            throw CallFault.Refused($"There is no volume '{name}'. 'crux volume ls' lists them.");
        if (
            volumes.Find(it => it.Replicas is not null) is not { } volume
            || !intent.Replicas.TryGetValue(id.Owner, out var set)
        )
            throw CallFault.Refused($"{name} has one copy, so there is none to promote. See 'crux volume restore'.");

        var promotion = new Promotion(volume, set, request.Node);
        if (promotion.FindRefusal() is { } refusal)
            throw CallFault.Refused(refusal);
        if (!request.Force)
            throw PlacementFault.WouldStop($"Nothing was changed. {promotion.Loss} To go on, add --force.");

        var key = IntentKeys.Replicas + id.Owner;
        var next = promotion.Apply(node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var swap = new InfoTransaction([new(key, intent.RevisionOf(key))], [new(key, next.ToByteArray())]);
        var outcome = await info.CommitAsync(swap, cancellationToken);
        // Not tried again: what the operator was told may no longer be true.
        return outcome.Succeeded
            ? new IntentReply
            {
                Changed = true,
                Revision = outcome.Revision,
                Warnings = { promotion.Loss },
            }
            : throw CallFault.Refused(
                $"The copies of {name} have just changed, so nothing was written. See 'crux volume ls'."
            );
    }
}
