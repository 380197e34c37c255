namespace Crux.Overlay;

/// <summary>Decides which node restarts next, and when an update has ended. All that a successor needs is in the stored record.</summary>
internal sealed class CoordinatorMachine
{
    /// <summary>After this long a silent node loses its turn. It is enough for a failed trial and the way back.</summary>
    public static readonly TimeSpan TurnLimit = TimeSpan.FromSeconds(90);

    /// <summary>One node may be lost by chance. At this many the build is the likely cause, and the update halts.</summary>
    private const int MaxLostTurns = 2;

    private (string Node, Instant Since) _turn = ("", default);

    /// <param name="nodes">Every member, and every expected node, in the order in which to update them.</param>
    public CoordinatorStep Step(
        OverlayRollout rollout,
        IReadOnlyList<NodeProgress> nodes,
        string leader,
        IReadOnlyList<Quorum> quorums,
        Instant now
    )
    {
        if (_turn.Node != rollout.Turn)
            _turn = (rollout.Turn, now);
        if (
            rollout.Phase is OverlayPhase.Running or OverlayPhase.Incomplete
            && nodes.FirstOrDefault(node => node.Stage == NodeStage.Failed) is { } failed
        )
            return new(new OverlayRollout(rollout) { Phase = OverlayPhase.Halted, HaltedBy = failed });
        if (rollout.Turn.Length > 0)
            return FollowTurn(
                rollout,
                nodes.FirstOrDefault(node => node.Id == rollout.Turn)
                    ?? new NodeProgress { Id = rollout.Turn, Name = rollout.Turn },
                quorums,
                now
            );
        if (!rollout.IsActive() || nodes.Any(node => node.Stage == NodeStage.Restarting))
            return new();
        var open = nodes.Where(node => node.Stage is NodeStage.Checking or NodeStage.Ready).ToList();
        if (open.Count == 0)
            return Finish(rollout, nodes);
        // Nodes outside the quorums go first, so a bad build fails where it costs least.
        var ready = open.Where(node => node.Stage == NodeStage.Ready && (node.Id != leader || open.Count == 1))
            .OrderBy(node => quorums.Count(quorum => quorum.Healthy.ContainsKey(node.Id)))
            .ToList();
        if (ready.Find(node => quorums.All(quorum => quorum.CanSpare(node.Id))) is { } next)
            return new(new OverlayRollout(rollout) { Turn = next.Id }, next.Id);
        return ready is not [var first, ..]
            ? new()
            : new(
                Obstacle: $"Without {first.Name}, the {quorums.First(quorum => !quorum.CanSpare(first.Id)).Name} would have no majority. See 'crux node safe-to-stop {first.Name}'."
            );
    }

    private static CoordinatorStep Finish(OverlayRollout rollout, IReadOnlyList<NodeProgress> nodes)
    {
        var phase = nodes.All(node => node.Stage == NodeStage.Done) ? OverlayPhase.Done : OverlayPhase.Incomplete;
        if (rollout.Phase == phase || rollout.Phase == OverlayPhase.Done)
            return new();
        var next = new OverlayRollout(rollout) { Phase = phase };
        if (phase == OverlayPhase.Done)
            next.Expected.Clear();
        return new(next);
    }

    private CoordinatorStep FollowTurn(
        OverlayRollout rollout,
        NodeProgress holder,
        IReadOnlyList<Quorum> quorums,
        Instant now
    )
    {
        var (free, isLate) = (new OverlayRollout(rollout) { Turn = "" }, now - _turn.Since > TurnLimit);
        if (
            holder.Stage == NodeStage.Ready
            && !isLate
            && rollout.IsActive()
            && quorums.All(quorum => quorum.CanSpare(holder.Id))
        )
            return new(Restart: holder.Id);
        if (holder.Stage is not (NodeStage.Restarting or NodeStage.Unknown))
            return new(free);
        if (!isLate)
            return new();
        if (rollout.Phase == OverlayPhase.Running && ++free.LostTurns >= MaxLostTurns)
            (free.Phase, free.HaltedBy) = (
                OverlayPhase.Halted,
                new NodeProgress(holder)
                {
                    Reason = "It is the second node that did not return from its restart. Read their logs.",
                }
            );
        return new(free);
    }
}
