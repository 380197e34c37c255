using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Services;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Moves;

/// <summary>Decides the next phase of one move. A phase takes effect only once it is stored.</summary>
/// <param name="plan">Null if no list runs the service.</param>
internal sealed class MovePhases(
    string name,
    int index,
    Situation situation,
    PlanningTable table,
    MoveBook moves,
    ServicePlan? plan
)
{
    private readonly VolumeMove _move = moves.Records[index];

    /// <summary>Why it stays in its phase; empty if it only needs time.</summary>
    public string WaitsFor { get; private set; } = "";

    /// <summary>The services that go along because they mount a named volume; null if none does.</summary>
    public MovingGroup? Group { get; init; }

    /// <summary>The node that another folder of the group has chosen; null to choose one.</summary>
    public NodeId? Target { get; init; }

    private NodeId From => MoveRecords.NodeOf(_move.FromId);

    private NodeId To => MoveRecords.NodeOf(_move.ToId);

    private TargetChoice Choice => new(name, index, situation, table, moves, Group);

    /// <summary>Whether the index should have an instance that keeps running, and that is no part of the group.</summary>
    private bool IsWanted =>
        plan is { Service.Program: { IsJob: false, Volumes.Count: > 0 } }
        && index < plan.Wanted
        && Group?.Contains(name) is not true;

    /// <summary>The record as it should be now.</summary>
    public VolumeMove Next()
    {
        var progress = moves.ProgressOf(index, _move);
        if (_move.CanUndo() && FindFailure(progress) is { } problem)
            return _move.Undo(problem);
        return _move.Phase switch
        {
            MovePhase.Requested => Begin(),
            MovePhase.Copying => Copy(progress),
            MovePhase.Cutover => CutOver(progress),
            MovePhase.Starting => End(To, MovePhase.Done),
            MovePhase.Undoing => End(From, MovePhase.Undone),
            _ => _move,
        };
    }

    private string? FindFailure(MoveProgress? progress)
    {
        var bindings = MoveRecords.BindingsOf(situation.Intent, moves.OwnerOf(index));
        var hasStopped = _move.Phase == MovePhase.Cutover && !moves.IsAssigned(index);
        if (moves.IsRestored(index))
            return "The store was restored.";
        if (bindings.Exists(it => VolumeBook.NodeOf(it.Binding) != From))
            return $"Its volumes are no longer on {_move.From}.";
        if (_move.ForDrain && !hasStopped && !situation.Intent.Drains.ContainsKey(From))
            return $"{_move.From} is no longer draining.";
        // A folder that stayed behind would keep a service from starting on either node.
        if (Group?.IsCarriedBy(_move) is false)
            return "The services that use it have got other volumes meanwhile.";
        if (_move.Phase == MovePhase.Requested)
            return null;
        if (!bindings.Select(it => it.Name).SequenceEqual(_move.Volumes))
            return "Its instance has got another volume meanwhile.";
        // While the instance runs, a move can wait for a daemon to restart.
        if (hasStopped ? !moves.IsConnected(To) : !situation.Book.Nodes.ContainsKey(To))
            return $"{_move.To} has gone away.";
        return progress is { Stage: CopyStage.Failed } ? progress.Problem : null;
    }

    private VolumeMove Begin()
    {
        var bindings = MoveRecords.BindingsOf(situation.Intent, moves.OwnerOf(index));
        var copies = moves.CopiesOn(From, index);
        // Of those that wait, the lowest index goes first.
        var ahead = moves.Records.Where(it =>
            it.Key != index && it.Value.IsUnderWay() && (it.Value.Phase != MovePhase.Requested || it.Key < index)
        );
        if (Group is null && ahead.Select(it => moves.OwnerOf(it.Key)).FirstOrDefault() is { } other)
            return Wait($"the move of {other}");
        if (FindDelay() is { } delay)
            return Wait(delay);
        if (plan?.Service.On is not null)
            return _move.Undo("Its statement has 'on', so each instance belongs to its node.");
        if (TargetChoice.FindInability(situation.Book.Nodes[From]) is { } inability)
            return _move.Undo($"{_move.From} can't send volumes. {inability}");
        if (
            bindings.Exists(it =>
                it.Binding.Created && !copies.Exists(copy => copy.Id == $"{moves.OwnerOf(index)}.{it.Name}")
            ) && situation.Book.Nodes[From].Report.Moves.Incoming.All(it => it.Owner != moves.OwnerOf(index))
        )
            return _move.Undo($"A volume is missing on {_move.From}. See 'crux volume ls'.");
        // Until then proctor has changes of its own for these bindings.
        if (
            !moves.IsUsableOn(From, index)
            || copies.Count != bindings.Count
            || bindings.Exists(it =>
                !it.Binding.Created
                || situation.Intent.IsRestored($"{IntentKeys.Volumes}{moves.OwnerOf(index)}.{it.Name}")
            )
        )
            return Wait($"{_move.From} to report its volumes");
        // Without the size, the copy could fill the new node's disk.
        if (copies.Exists(copy => !copy.HasBytes))
            return Wait($"{_move.From} to measure its volumes");

        var next = new VolumeMove(_move) { Phase = MovePhase.Copying, Bytes = copies.Sum(copy => copy.Bytes) };
        next.To = Target?.ToString() ?? next.To;
        if (Choice.Choose(next, out var problem) is not { } target)
            return _move.Undo(problem);
        // Above every id that a copy of these volumes has, whatever the leaders' clocks say.
        var known = situation
            .Book.VolumesOf(name)
            .Select(it => it.Node)
            .Distinct()
            .SelectMany(node => moves.CopiesOn(node, index))
            .Select(copy => copy.Seal)
            .Concat(bindings.Select(it => it.Binding.MoveId))
            .Append(_move.Id);
        next.Id = Math.Max((ulong)situation.NowUnixMs, known.Max() + 1);
        next.ToId = MoveRecords.BytesOf(target.Id);
        next.To = target.Inventory.Name;
        next.Volumes.AddRange(bindings.Select(it => it.Name));
        return next;
    }

    private VolumeMove Copy(MoveProgress? progress)
    {
        if (!moves.IsConnected(To))
            return Wait($"{_move.To}, which is away");
        if (FindDelay() is { } delay)
            return Wait(delay);
        if (progress is not { Stage: CopyStage.CaughtUp })
            return Wait(
                progress is { Problem.Length: > 0 } ? $"another attempt, after: {progress.Problem.TrimEnd('.')}" : ""
            );
        // The gap would count against the update's deadline.
        if (
            situation.Catalog.Services.GetValueOrDefault(name)?.Record?.IsGuarded == true
            && moves.InstancesAt(index).Any(it => it.IsServing)
        )
            return Wait($"the update of {name} to end");
        if (Choice.FindProblem(situation.Book.Nodes[To], _move) is { } problem)
            return _move.Undo(problem);
        if (Group?.FindDelay(To) is { } busy)
            return Wait(busy);
        // The last pass can't begin before that command ends, so the instances would be down until then.
        if (situation.Book.Nodes[From].Report.Moves?.OneOffOwners.Contains(moves.OwnerOf(index)) is true)
            return Wait($"a one-off command on {_move.From} to end");

        var next = new VolumeMove(_move) { Phase = MovePhase.Cutover };
        next.Services.AddRange([.. Group?.Running.Except(_move.Services) ?? []]);
        next.WasRunning = next.Services.Count > 0 || (IsWanted && (_move.WasRunning || moves.IsAssigned(index)));
        return next;
    }

    private VolumeMove CutOver(MoveProgress? progress)
    {
        var stopped = _move.StoppedUnixMs > 0 || !_move.WasRunning ? _move.StoppedUnixMs : situation.NowUnixMs;
        // The last pass reads only volumes that have this move's seal, and that seal stays until the move is stored as undone.
        if (progress is { Stage: CopyStage.Complete } && moves.IsConnected(To))
        {
            var next = new VolumeMove(_move)
            {
                Phase = MovePhase.Starting,
                StoppedUnixMs = stopped,
                CopiedBytes = progress.Bytes,
            };
            next.OldCopies.Add(new OldCopy { NodeId = _move.FromId, Seal = _move.Id });
            return next;
        }
        if (!moves.IsAssigned(index))
            return new VolumeMove(_move) { StoppedUnixMs = stopped };
        if (Group is not null && moves.IsConnected(To))
            return Choice.FindProblem(situation.Book.Nodes[To], _move) is { } problem
                ? _move.Undo(problem)
                : Wait($"{moves.InstancesAt(index).First().Assignment.Service} to stop");
        if (plan is null or { Service.Program.IsJob: true })
            return Wait("its instance to end");
        if (!moves.IsConnected(To))
            return Wait($"{_move.To}, which is away");
        if (
            situation.Refusals.Active(name, situation.Now).Exists(it => it.Node == To)
            || !plan.Slots.Contains(new Slot(name, index, To))
        )
            return _move.Undo(
                Choice.FindProblem(situation.Book.Nodes[To], _move)
                    ?? $"Its instance is out of place. See 'crux why {name}'."
            );
        return _move;
    }

    // It ends when the instance serves. An undo does not wait for that: the instance is where it was, in whatever health.
    private VolumeMove End(NodeId home, MovePhase phase)
    {
        // On any node, because a restored record may be older than a later move.
        var isBack = moves
            .InstancesAt(index)
            .Where(it => it.Assignment.Service == name)
            .Any(it => it.IsReady || (phase == MovePhase.Undone && it.Report is { Started: true }));
        if (_move.WasRunning && IsWanted ? !isBack : phase == MovePhase.Done && !moves.IsUsableOn(home, index))
            return Wait(
                moves.IsConnected(home) ? "" : $"{(phase == MovePhase.Done ? _move.To : _move.From)}, which is away"
            );
        if (Group?.FindMissing(_move, mustServe: phase == MovePhase.Done) is { } missing)
            return Wait($"{missing} to start again");
        return new VolumeMove(_move) { Phase = phase, EndedUnixMs = situation.NowUnixMs };
    }

    private string? FindDelay() =>
        !moves.IsConnected(From) ? $"{_move.From}, which is away"
        : situation.Restraint != Restraint.None ? ServiceFacts.Held
        : null;

    private VolumeMove Wait(string reason)
    {
        WaitsFor = reason;
        return _move;
    }
}
