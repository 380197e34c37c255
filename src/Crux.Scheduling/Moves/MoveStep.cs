using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Moves;

/// <summary>
/// One step of the moves of one service, after its instances have been reconciled: what to store, and what to ask of the nodes.
/// Duties follow only from what is stored, so a later proctor asks for nothing that contradicts them.
/// </summary>
internal sealed class MoveStep(string name, Situation situation, MoveBook moves)
{
    /// <summary>How long an old copy stays after its instance has served on the new node.</summary>
    public static readonly TimeSpan OldCopyLife = TimeSpan.FromDays(3);

    /// <summary>For one instance. Earlier ones stay until an operator removes them.</summary>
    private const int MaxOldCopies = 16;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1),
        IdlePeriod = TimeSpan.FromMinutes(10);

    public List<InfoTransaction> Changes { get; } = [];

    public List<(NodeId Node, MoveDuty Duty)> Duties { get; } = [];

    /// <summary>By owner.</summary>
    public Dictionary<string, string> WaitsFor { get; } = [];

    public Instant Due { get; private set; } = Instant.Never;

    /// <param name="planOf">The last plan of a service; null if it has none.</param>
    public void Run(PlanningTable table, Func<string, ServicePlan?> planOf)
    {
        var incoming = situation.Book.IncomingOf(name).ToList();
        var seals = situation.Book.SealsOf(name).ToList();
        if (moves.Records.Values.Any(move => move.IsUnderWay()))
            Due = situation.Now + LookPeriod;
        else if (incoming.Count + seals.Count > 0)
            Due = situation.Now + IdlePeriod;
        if (situation.Restraint is Restraint.Starting or Restraint.StoreInDoubt)
            return;

        var decisions = new MoveDecisions(situation, table, planOf);
        foreach (var (index, move) in moves.Records.Where(it => it.Value.Version == MoveRecords.Version))
        {
            var owner = moves.OwnerOf(index);
            (var records, WaitsFor[owner]) = decisions.Next(owner, moves);
            if (!move.CanUndo())
                records[owner] = WithExpiries(index, records[owner]);
            var changed = records.Where(it => !it.Value.Equals(situation.Intent.Moves[it.Key])).ToList();
            if (changed.Count > 0)
                Changes.Add(MoveRequests.Join(changed.Select(it => decisions.Store(it.Key, it.Value))));
            if (move.Phase is MovePhase.Copying or MovePhase.Cutover && !moves.IsRestored(index))
                AskForCopy(index, move);
        }
        foreach (var (node, index, copy) in incoming.Where(it => IsKnown(it.Index)))
            Settle(node, index, copy);
        foreach (var (node, index, seal) in seals.Where(it => IsKnown(it.Index)))
            Settle(node, index, seal);
    }

    // What a later release has recorded may need any copy.
    private bool IsKnown(int index) =>
        moves.Records.GetValueOrDefault(index) is null or { Version: MoveRecords.Version };

    private VolumeMove WithExpiries(int index, VolumeMove move)
    {
        var home = FindHome(index);
        var hasServed = moves.InstancesAt(index).Any(it => it.IsReady && it.Node == home);
        var kept = move.OldCopies.Where(old =>
            MoveRecords.NodeOf(old.NodeId) is var node
            && (
                !moves.IsConnected(node)
                || move.IsUnderWay()
                || moves.CopiesOn(node, index).Exists(copy => copy.Seal == old.Seal)
            )
        );
        var next = move.Clone();
        next.OldCopies.Clear();
        next.OldCopies.AddRange(
            kept.TakeLast(MaxOldCopies)
                .Select(old =>
                    old.ExpiresUnixMs == 0 && hasServed
                        ? new OldCopy(old) { ExpiresUnixMs = situation.NowUnixMs + (long)OldCopyLife.TotalMilliseconds }
                        : old
                )
        );
        return next;
    }

    private void AskForCopy(int index, VolumeMove move)
    {
        var isLast = move.Phase == MovePhase.Cutover && !moves.IsAssigned(index);
        var duty = new MoveDuty
        {
            Owner = moves.OwnerOf(index),
            Id = move.Id,
            Volumes = { move.Volumes },
            Bytes = move.Bytes,
        };
        Duties.Add(
            (
                MoveRecords.NodeOf(move.FromId),
                new(duty) { Task = isLast ? MoveTask.Seal : MoveTask.Send, PeerId = move.ToId }
            )
        );
        Duties.Add(
            (
                MoveRecords.NodeOf(move.ToId),
                new(duty) { Task = isLast ? MoveTask.Finish : MoveTask.Receive, PeerId = move.FromId }
            )
        );
    }

    private void Settle(NodeId node, int index, MoveProgress copy)
    {
        var move = moves.Records.GetValueOrDefault(index);
        var bindings = MoveRecords.BindingsOf(situation.Intent, moves.OwnerOf(index));
        if (bindings.Exists(it => it.Binding.MoveId == copy.Id && VolumeBook.NodeOf(it.Binding) == node))
            Ask(node, MoveTask.Activate, index, copy.Id);
        else if (IsCopying(index, copy.Id))
            return;
        // After a restore of group info, a complete copy of an unknown move may be the last one.
        else if (
            copy.Stage != CopyStage.Complete
            || move?.Id == copy.Id
            || (FindHome(index) is { } home && moves.IsUsableOn(home, index))
        )
            Ask(node, MoveTask.Discard, index, copy.Id);
    }

    private void Settle(NodeId node, int index, ulong seal)
    {
        if (FindHome(index) is not { } home || IsCopying(index, seal))
            return;
        // A seal from before the move that has brought the volumes here is on an old copy, which that move's copy replaces.
        if (
            home == node
            && MoveRecords.BindingsOf(situation.Intent, moves.OwnerOf(index)).TrueForAll(it => it.Binding.MoveId < seal)
        )
            Ask(node, MoveTask.Unseal, index, seal);
        var expires = moves
            .Records.GetValueOrDefault(index)
            ?.OldCopies.FirstOrDefault(old => old.Seal == seal)
            ?.ExpiresUnixMs
            ?? 0;
        // While the volumes' own node is away, the old copy may be all that is left.
        if (
            home != node
            && expires > 0
            && expires <= situation.NowUnixMs
            && moves.IsUsableOn(home, index)
            && !moves.IsRestored(index)
        )
            Ask(node, MoveTask.Expire, index, seal);
    }

    private bool IsCopying(int index, ulong id) =>
        moves.Records.GetValueOrDefault(index) is { Phase: MovePhase.Copying or MovePhase.Cutover } move
        && move.Id == id;

    /// <summary>The node of all of an index's bindings; null if one may be out of date.</summary>
    private NodeId? FindHome(int index)
    {
        var owner = moves.OwnerOf(index);
        var bindings = MoveRecords.BindingsOf(situation.Intent, owner);
        var isRestored = bindings.Exists(it => situation.Intent.IsRestored($"{IntentKeys.Volumes}{owner}.{it.Name}"));
        return !isRestored && bindings.Select(it => VolumeBook.NodeOf(it.Binding)).Distinct().ToList() is [var home]
            ? home
            : null;
    }

    private void Ask(NodeId node, MoveTask task, int index, ulong id) =>
        Duties.Add(
            (
                node,
                new MoveDuty
                {
                    Task = task,
                    Owner = moves.OwnerOf(index),
                    Id = id,
                }
            )
        );
}
