using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Pairs;
using Crux.Scheduling.Volumes;
using Crux.Store;

namespace Crux.Placement.Operations;

/// <summary>Writes an operator's requests to move volumes, and to undo a move.</summary>
internal sealed class MoveWriter(NodeContext node, IGroupInfo info, ProctorQueries queries, IntentReader reader)
{
    /// <summary>How often a change is tried again when proctor has changed the move at the same time.</summary>
    private const int MaxAttempts = 8;

    /// <summary>A transaction takes no further group of moves beyond these. It suits etcd's defaults.</summary>
    private const int MaxWrites = 50;

    private long NowUnixMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<IntentReply> MoveAsync(MoveRequest request, CancellationToken cancellationToken)
    {
        if (!request.Cancel)
            await DemandProctorAsync(cancellationToken);
        if (await FindReplicasAsync(request.Volume, cancellationToken) is { } replicas)
            return await WriteAsync(catalog => [SwitchOf(request, catalog, replicas)], cancellationToken);
        return await WriteAsync(
            catalog => IsRepeated(request, catalog.Intent) ? [] : [ChangeOf(request, catalog)],
            cancellationToken
        );
    }

    /// <summary>A request that no proctor takes now would begin later, when nobody expects it.</summary>
    public async Task DemandProctorAsync(CancellationToken cancellationToken)
    {
        var request = new StateRequest { IncludeVolumes = true, OnlySummary = true };
        var state = await queries.GetStateAsync(request, cancellationToken);
        if (state.Unavailable.Length > 0)
            throw CallFault.Refused(state.Unavailable);
    }

    /// <summary>Asks to move all volumes off a node, except those that belong to it. Adds that to the reply of its drain.</summary>
    public async Task<IntentReply> EmptyAsync(NodeId drained, IntentReply reply, CancellationToken cancellationToken)
    {
        var staying = new SortedSet<string>(StringComparer.Ordinal);
        // A move that proctor has undone meanwhile is not asked for again.
        var asked = new HashSet<string>();
        for (var batch = new List<string>(); ; asked.UnionWith(batch))
        {
            var written = await WriteAsync(catalog => ListRequests(catalog, batch), cancellationToken);
            if (!written.Changed)
                break;
            reply.MergeFrom(written);
        }
        if (staying.Count > 0)
            reply.Warnings.Add(
                $"These volumes stay on the node, because their statements have 'on': {string.Join(", ", staying)}."
            );
        var mounts = (await reader.ReadAsync(cancellationToken))
            .Mounts.Where(it => VolumeBook.NodeOf(it.Value) == drained)
            .ToList();
        if (mounts.Count > 0)
            reply.Warnings.Add(
                $"These mounts stay on the node, and so do their instances: {string.Join(", ", mounts.Select(it => it.Key))}."
            );
        return reply;

        List<InfoTransaction> ListRequests(Catalog catalog, List<string> batch)
        {
            var intent = catalog.Intent;
            var changes = new List<InfoTransaction>();
            batch.Clear();
            var tied = intent
                .Services.Where(service => service.Statement.On is not null)
                .Select(service => service.Name)
                .ToHashSet();
            var ids = intent
                .Volumes.Where(it => VolumeBook.NodeOf(it.Value) == drained)
                .Select(it => VolumeId.TryParse(it.Key, out var id) ? id : default(VolumeId?))
                .OfType<VolumeId>()
                .ToList();
            staying.UnionWith(ids.Where(id => tied.Contains(id.Service)).Select(id => id.ToString()));
            foreach (var owner in ids.Where(id => !tied.Contains(id.Service)).Select(id => id.Owner).Except(asked))
            {
                if (batch.Count >= MaxWrites || batch.Contains(owner))
                    continue;
                var moves = MoveRequests.Try(catalog, owner, to: "", NowUnixMs, out _);
                foreach (var move in moves.Values)
                    move.ForDrain = true;
                batch.AddRange(moves.Keys);
                if (moves.Count > 0)
                    changes.Add(MoveRequests.Store(intent, moves));
            }
            return changes;
        }
    }

    private static InfoTransaction SwitchOf(MoveRequest request, Catalog catalog, ReplicaState replicas)
    {
        if (request.Cancel)
            throw CallFault.Refused(
                "A switchover takes seconds, and can't be cancelled. Move the volume back after it."
            );
        var owner = request.Volume[..request.Volume.LastIndexOf('.')];
        return SwitchRequests.Try(catalog, owner, request.To, replicas, out var problem)
            ?? throw CallFault.Refused(problem);
    }

    // Null for a volume with one copy.
    private async Task<ReplicaState?> FindReplicasAsync(string volume, CancellationToken cancellationToken)
    {
        if (
            !VolumeId.TryParse(volume, out var id)
            || !(await reader.ReadAsync(cancellationToken)).Replicas.ContainsKey(id.Owner)
        )
            return null;
        var state = await queries.GetStateAsync(new() { IncludeVolumes = true, OnlySummary = true }, cancellationToken);
        return state.Volumes.FirstOrDefault(it => it.Id == volume && it.Replicas is not null)?.Replicas;
    }

    // So that an operator can wait for it again, or add --force.
    private static bool IsRepeated(MoveRequest request, IntentSnapshot intent) =>
        !request.Cancel
        && VolumeId.TryParse(request.Volume, out var id)
        && intent.Volumes.ContainsKey(request.Volume)
        && intent.Moves.GetValueOrDefault(id.Owner) is { } move
        && (move.CanUndo() || move.Phase == MovePhase.Starting)
        && (request.To.Length == 0 || request.To == move.To);

    private InfoTransaction ChangeOf(MoveRequest request, Catalog catalog)
    {
        var intent = catalog.Intent;
        if (!VolumeId.TryParse(request.Volume, out var id) || !intent.Volumes.ContainsKey(request.Volume))
            throw CallFault.Refused(
                $"There is no volume '{HordeNames.LocalOf(request.Volume)}'. 'crux volume ls' lists them."
            );
        if (!request.Cancel)
        {
            var moves = MoveRequests.Try(catalog, id.Owner, request.To, NowUnixMs, out var problem);
            return moves.Count > 0 ? MoveRequests.Store(intent, moves) : throw CallFault.Refused(problem);
        }
        return intent.Moves.GetValueOrDefault(id.Owner) switch
        {
            { } move when move.CanUndo() => MoveRecords.Store(
                intent,
                id.Owner,
                move.Undo("An operator has cancelled it.")
            ),
            { Phase: MovePhase.Starting or MovePhase.Done } move => throw CallFault.Refused(
                $"It is on {move.To} already. To go back, run 'crux volume move {HordeNames.LocalOf(request.Volume)} --to {move.From}'."
            ),
            _ => throw CallFault.Refused("That volume is not moving. See 'crux volume ls'."),
        };
    }

    private async Task<IntentReply> WriteAsync(
        Func<Catalog, List<InfoTransaction>> decide,
        CancellationToken cancellationToken
    )
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var changes = decide(await reader.ReadCatalogAsync(cancellationToken));
            if (changes.Count == 0)
                return new IntentReply();
            if (await info.CommitAsync(MoveRequests.Join(changes), cancellationToken) is { Succeeded: true } outcome)
                return new IntentReply { Changed = true, Revision = outcome.Revision };
        }
        throw CallFault.Refused("The move kept changing, so nothing was written. Try again.");
    }
}
