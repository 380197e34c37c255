using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Scheduling.Moves;

/// <summary>
/// Decides the next records of a move. The folders of a group are in one phase until they have switched to the new node:
/// the first of them decides for all, and one transaction stores that. So either all of them switch, or none does.
/// </summary>
/// <param name="planOf">The last plan of a service; null if it has none.</param>
internal sealed class MoveDecisions(Situation situation, PlanningTable table, Func<string, ServicePlan?> planOf)
{
    /// <summary>The record of each folder as it should be now, by its owner, and what the move waits for.</summary>
    public (Dictionary<string, VolumeMove> Records, string WaitsFor) Next(string owner, MoveBook moves)
    {
        var move = situation.Intent.Moves[owner];
        if (move.CanUndo() && situation.Intent.Replicas.GetValueOrDefault(owner) is { IsLive: true })
            return Only(move.Undo("Its volumes have got a second copy meanwhile."), "");
        if (move.Together.Count == 0 || !move.CanUndo())
        {
            // A list may have made named volumes of the folder since.
            if (move.CanUndo() && situation.Catalog.GroupAt(owner) is not null)
                return Only(move.Undo("Other services have come to use its volumes meanwhile."), "");
            var alone = PhasesOf(owner, moves, target: null);
            return Only(alone.Next(), alone.WaitsFor);
        }
        if (FindBreak(move) is { } problem)
            return Only(move.Undo(problem), "");
        return move.Together[0] == owner ? NextOfAll(move) : Only(move, "");

        (Dictionary<string, VolumeMove>, string) Only(VolumeMove next, string waitsFor) =>
            (new() { [owner] = next }, waitsFor);
    }

    /// <summary>Stores a changed record, at the switch together with the bindings: from then on the new copy is the one that counts.</summary>
    public InfoTransaction Store(string owner, VolumeMove next)
    {
        var move = situation.Intent.Moves[owner];
        var binding = new VolumeBinding
        {
            Version = VolumeBook.Version,
            NodeId = move.ToId,
            Node = move.To,
            Created = true,
            MoveId = move.Id,
        };
        var switched = (move.Phase, next.Phase) is (MovePhase.Cutover, MovePhase.Starting) ? move.Volumes : [];
        return MoveRecords.Store(situation.Intent, owner, next, switched.Select(Rebind));

        // A job may have yet to run again for a restore.
        InfoWrite Rebind(string volume)
        {
            var before = situation.Intent.Volumes.GetValueOrDefault($"{owner}.{volume}") ?? new();
            var moved = new VolumeBinding(binding)
            {
                RestoredAt = before.RestoredAt,
                SnapshotUnixMs = before.SnapshotUnixMs,
            };
            return new($"{IntentKeys.Volumes}{owner}.{volume}", moved.ToByteArray());
        }
    }

    private MovePhases PhasesOf(string owner, MoveBook? moves, NodeId? target)
    {
        var (name, index) = MoveRecords.ParseOwner(owner)!.Value;
        var group = situation
            .Intent.Moves[owner]
            .Together.Select(situation.Catalog.GroupAt)
            .FirstOrDefault(it => it is not null);
        return new(name, index, situation, table, moves ?? situation.VolumesOf(name).Moves, planOf(name))
        {
            Group = group is null ? null : new(new(group, situation.Storage), situation, planOf),
            Target = target,
        };
    }

    // Why the folders are no longer in one phase of one move; null if they are.
    private string? FindBreak(VolumeMove move) =>
        move
            .Together.Select(owner =>
                situation.Intent.Moves.GetValueOrDefault(owner) switch
                {
                    { Phase: MovePhase.Undoing or MovePhase.Undone } other => other.Problem,
                    { } other
                        when other.Phase == move.Phase
                            && other.Together.Equals(move.Together)
                            && MoveRecords.BindingsOf(situation.Intent, owner).Count > 0 => null,
                    _ => $"The volumes of {owner} no longer move with it.",
                }
            )
            .FirstOrDefault(problem => problem is not null);

    private (Dictionary<string, VolumeMove>, string) NextOfAll(VolumeMove first)
    {
        var records = new Dictionary<string, VolumeMove>();
        var target = default(NodeId?);
        var waitsFor = "";
        foreach (var owner in first.Together)
        {
            var phases = PhasesOf(owner, moves: null, target);
            var next = records[owner] = phases.Next();
            if (next.Phase == MovePhase.Undoing)
                return (first.Together.ToDictionary(it => it, it => situation.Intent.Moves[it].Undo(next.Problem)), "");
            waitsFor = waitsFor.Length > 0 ? waitsFor : phases.WaitsFor;
            if (next.Phase == MovePhase.Requested)
                return ([], waitsFor);
            target = MoveRecords.NodeOf(next.ToId);
        }
        var areAllReady = records.Values.All(next => next.Phase != first.Phase);
        return (areAllReady ? records : records.Where(it => it.Value.Phase == first.Phase).ToDictionary(), waitsFor);
    }
}
