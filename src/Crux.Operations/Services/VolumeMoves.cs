using System.Globalization;
using Crux.Intent;
using Crux.Launcher.Disks;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Operations.Services;

/// <summary>Describes moves of volumes, and judges them for <c>--wait</c>.</summary>
public static class VolumeMoves
{
    /// <summary>A volume's last move; null if it has none.</summary>
    public static MoveState? Find(PlacementState state, string id) =>
        state.Volumes.FirstOrDefault(it => it.Id == id && it.Move is not null)?.Move;

    /// <summary>From the decision to stop the instance until it served again; null if it did not stop, or the move has not ended.</summary>
    public static long? GapMsOf(VolumeMove move) =>
        move is { StoppedUnixMs: > 0, Phase: MovePhase.Done }
            ? Math.Max(0, move.EndedUnixMs - move.StoppedUnixMs)
            : null;

    /// <summary>A phrase that can follow the volume's name.</summary>
    public static string Describe(MoveState state)
    {
        var move = state.Record;
        var copied = DiskText.Size(state.CopiedBytes);
        var phrase = move.Phase switch
        {
            MovePhase.Requested => "is about to move",
            MovePhase.Copying =>
                $"is being copied to {move.To}: {copied}{(move.Bytes > state.CopiedBytes ? $" of {DiskText.Size(move.Bytes)}" : "")}",
            MovePhase.Cutover when IsInLastPass(move) =>
                $"is stopped, and its last changes go to {move.To}: {copied} in all",
            MovePhase.Cutover => $"is copied to {move.To}: {copied}",
            MovePhase.Starting when move.Services.Count > 1 =>
                $"is on {move.To}, where not all its services are back yet",
            MovePhase.Starting => $"is on {move.To}, where its instance does not serve yet",
            MovePhase.Done when GapMsOf(move) is { } gap => string.Create(
                CultureInfo.InvariantCulture,
                $"has moved from {move.From} to {move.To}, with a gap of {gap / 1000.0:0.0} s"
            ),
            MovePhase.Done => $"has moved from {move.From} to {move.To}",
            _ => $"stays where it is. {move.Problem.TrimEnd('.')}",
        };
        var waits = state.WaitsFor.Length > 0 && move.IsUnderWay() && !IsInLastPass(move);
        return waits ? $"{phrase}; waiting for {state.WaitsFor.TrimEnd('.')}" : phrase;
    }

    public static WaitVerdict Judge(PlacementState state, string id, bool isCancelled)
    {
        if (Find(state, id) is not { } move)
            return new WaitVerdict(false, "")
            {
                Problem = $"{id} has no move any more. See 'crux volume ls'.",
                MayPass = true,
            };
        var verdict = Judge(state, id, move);
        return isCancelled && move.Record.Phase == MovePhase.Undone
            ? verdict with
            {
                IsDone = true,
                Problem = null,
            }
            : verdict;
    }

    /// <summary>Done when the node's instances have exited, and those with volumes serve elsewhere.</summary>
    /// <param name="seen">The volumes that were on the node at an earlier look. It gets those that are there now.</param>
    public static WaitVerdict JudgeDrain(PlacementState state, NodeId node, ISet<string> seen)
    {
        var leaving = state
            .Volumes.Where(it =>
                it.Move is { Record: { FromId.Length: NodeId.SizeBytes } move } && NodeId.Read(move.FromId.Span) == node
            )
            .Where(it =>
                it.Move.Record.IsUnderWay()
                || it.Move.Record is { Phase: MovePhase.Undone, ForDrain: true }
                || seen.Contains(it.Id)
            )
            .ToList();
        seen.UnionWith(leaving.Select(it => it.Id));
        // All volumes of an instance have one move.
        var moves = leaving
            .DistinctBy(it => OwnerOf(it.Id))
            .Select(it => (it.Move.Record, Verdict: Judge(state, it.Id, it.Move)))
            .ToList();
        var ended = moves.Where(it => it.Verdict.IsDone).Select(it => it.Verdict.Progress).ToList();
        var open = moves
            .Where(it => it.Record.IsUnderWay())
            .OrderBy(it => it.Record.Phase == MovePhase.Requested)
            .Select(it => it.Verdict)
            .ToList();
        if (open is [var first, ..])
        {
            return (open.Find(it => it.Problem is not null) ?? first) with
            {
                Progress = $"{ended.Count} of {moves.Count} moved; {first.Progress}",
                HasOwnDeadline = open.Exists(it => it.HasOwnDeadline),
            };
        }
        if (moves.Select(it => it.Verdict.Problem).OfType<string>().ToList() is [_, ..] problems)
            return new WaitVerdict(false, "") { Problem = string.Join(' ', problems) };
        var rest = WaitVerdict.OfDrain(state, node);
        return rest with { Progress = string.Join("; ", ended.Append(rest.Progress)) };
    }

    private static bool IsInLastPass(VolumeMove move) => move is { Phase: MovePhase.Cutover, StoppedUnixMs: > 0 };

    private static string OwnerOf(string id) => id[..id.LastIndexOf('.')];

    private static WaitVerdict Judge(PlacementState state, string id, MoveState move)
    {
        var record = move.Record;
        var verdict = new WaitVerdict(record.Phase == MovePhase.Done, $"{id} {Describe(move)}")
        {
            // rsync may compare large files for long without a byte to send, and gives up by itself if the other end is silent.
            HasOwnDeadline = IsInLastPass(record) || (record.Phase == MovePhase.Copying && move.WaitsFor.Length == 0),
        };
        if (record.Phase == MovePhase.Undone)
            return verdict with { Problem = $"{verdict.Progress}." };
        var crashed = state.Instances.FirstOrDefault(it =>
            (
                $"{it.Name}.{it.Status.Index}" == OwnerOf(id)
                || record.Services.Select(HordeNames.LocalOf).Contains(it.Name)
            )
            && it.NodeId == record.ToId
            && it is { State: InstanceStates.Failed } or { State: InstanceStates.Backoff, Status.Restarts: > 0 }
        );
        return record.Phase != MovePhase.Starting || crashed is null
            ? verdict
            : verdict with
            {
                Crashed = crashed,
                Problem =
                    $"{crashed.Name}.{crashed.Status.Index} does not stay up on {record.To}: {crashed.Status.LastExit}. See 'crux logs {crashed.Name}'. "
                    + $"To go back, run 'crux volume move {id} --to {record.From}'.",
            };
    }
}
