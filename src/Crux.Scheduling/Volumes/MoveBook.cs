using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Volumes;

/// <summary>The moves of one service's volumes, and what the nodes report of them, at one step of proctor.</summary>
public sealed class MoveBook(string service, IntentSnapshot intent, NodeBook book, IEnumerable<VolumeId> bound)
{
    /// <summary>The last move of each index that has a binding.</summary>
    public SortedDictionary<int, VolumeMove> Records { get; } =
        new(
            bound
                .Where(id => intent.Moves.ContainsKey(id.Owner))
                .DistinctBy(id => id.Index)
                .ToDictionary(id => id.Index, id => intent.Moves[id.Owner])
        );

    public string OwnerOf(int index) => $"{service}.{index}";

    /// <summary>Whether its record came from a backup. What the nodes say of such a move may be long out of date.</summary>
    public bool IsRestored(int index) => intent.IsRestored(IntentKeys.Moves + OwnerOf(index));

    /// <summary>The move for which an index's instance stops, or has stopped; null if there is none. Nothing may start meanwhile.</summary>
    public VolumeMove? FindCutover(int index) =>
        Records.GetValueOrDefault(index) is { Version: MoveRecords.Version, Phase: MovePhase.Cutover } move
        && !IsRestored(index)
            ? move
            : null;

    /// <summary>Whether an instance is assigned that has the index's volumes.</summary>
    public bool IsAssigned(int index) => InstancesAt(index).Any();

    public IEnumerable<PlacedInstance> InstancesAt(int index) =>
        book.AssignedUsersOf(service)
            .Where(it => it.Assignment.VolumeIds.Any(id => id.Index == index && id.Service == service));

    /// <summary>The volumes of an index that a node has reported last.</summary>
    public List<VolumeStatus> CopiesOn(NodeId node, int index) =>
        [
            .. (book.Nodes.GetValueOrDefault(node)?.Report.Volumes ?? []).Where(it =>
                VolumeId.TryParse(it.Id, out var id) && id.Index == index && id.Service == service
            ),
        ];

    /// <summary>Whether a connected node has an index's volumes, and lets an instance start with them.</summary>
    public bool IsUsableOn(NodeId node, int index) => IsConnected(node) && CopiesOn(node, index) is [{ Seal: 0 }, ..];

    public bool IsConnected(NodeId node) => book.Nodes.GetValueOrDefault(node) is { AwaySince: null };

    /// <summary>What the new node says of a move; null if nothing.</summary>
    public MoveProgress? ProgressOf(int index, VolumeMove move) =>
        book
            .Nodes.GetValueOrDefault(MoveRecords.NodeOf(move.ToId))
            ?.Report.Moves?.Incoming.FirstOrDefault(it => it.Id == move.Id && it.Owner == OwnerOf(index));

    /// <summary>What an instance waits for because of a move; null if nothing.</summary>
    /// <remarks>In a cutover, null lets the reconciler stop the old instance by its usual rules.</remarks>
    public string? FindObstacle(int index, NodeId node)
    {
        if (FindCutover(index) is { } cutover)
        {
            var isReady =
                IsConnected(MoveRecords.NodeOf(cutover.FromId))
                && ProgressOf(index, cutover)?.Stage == CopyStage.CaughtUp;
            return isReady && IsAssigned(index) ? null : $"its volumes to reach {cutover.To}";
        }
        if (
            Records.GetValueOrDefault(index) is { Phase: MovePhase.Starting } move
            && !IsUsableOn(node, index)
            && ProgressOf(index, move) is not null
        )
            return $"{move.To} to put its volumes in place";
        return IsConnected(node) && CopiesOn(node, index) is [{ Seal: not 0 }, ..]
            ? $"{book.Nodes[node].Inventory.Name} to open its volumes again after a move (see 'crux volume ls')"
            : null;
    }

    /// <summary>Adds what is known of a volume's size and its moves.</summary>
    public VolumeState Describe(VolumeState state, VolumeId id, NodeId node, bool isHome)
    {
        var move = Records.GetValueOrDefault(id.Index);
        var copy = IsConnected(node) ? book.Nodes[node].Report.Volumes.FirstOrDefault(it => it.Id == state.Id) : null;
        if (copy is { HasBytes: true })
            state.Bytes = copy.Bytes;
        if (!isHome)
        {
            state.IsOldCopy = copy is { Seal: not 0 };
            state.ExpiresUnixMs = move?.OldCopies.FirstOrDefault(it => it.Seal == copy?.Seal)?.ExpiresUnixMs ?? 0;
            return state;
        }
        if (move is null)
            return state;
        var progress = ProgressOf(id.Index, move);
        state.Move = new MoveState { Record = move.Clone(), CopiedBytes = progress?.Bytes ?? 0 };
        // So that no release of crux offers to remove it.
        if (IsConnected(node) && (move.CanUndo() || (move.Phase == MovePhase.Starting && progress is not null)))
            state.State = VolumeStates.InUse;
        return state;
    }
}
