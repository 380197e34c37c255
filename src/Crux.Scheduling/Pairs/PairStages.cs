using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Pairs;

/// <summary>Takes a folder from one copy to two and back. Its instances stop only for the last pass of either way.</summary>
/// <param name="size">See <see cref="Intent.Snapshots.ReplicatedFolders.SizeOf"/>.</param>
internal sealed class PairStages(ReplicatedFolder folder, Situation situation, PairUsers users, long? size)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(10);

    private readonly ReplicaSet _set = folder.Set;

    /// <summary>After <see cref="Next"/>: what the last pass waits for; empty if nothing.</summary>
    public string Delay { get; private set; } = "";

    /// <summary>The primary's copy, if it works on the present stage.</summary>
    private ReplicaView? Worker =>
        folder.PrimaryCopy is { } copy && copy.TaskId == _set.StageId && folder.Primary == folder.PlainNode
            ? copy
            : null;

    private string? Failure => Worker is { TaskProblem: { Length: > 0 } problem } ? problem : null;

    public static ulong NewId(Situation situation) => (ulong)situation.Intent.Revision + 1;

    public static bool HasJustFailed(ReplicaSet set, Situation situation) =>
        set.Problem.Length > 0 && situation.NowUnixMs - set.ProblemUnixMs < RetryDelay.TotalMilliseconds;

    /// <summary>A new object, with the stage that it should have now.</summary>
    public ReplicaSet Next()
    {
        var isFilling = _set.Stage is ReplicaStage.Starting or ReplicaStage.Importing or ReplicaStage.FinishingImport;
        if (isFilling && folder.PrimaryCopy is { Ready: true })
            return Enter(ReplicaStage.InUse);
        var hasLeftPlainNode = folder.Primary != folder.PlainNode;
        return _set.Stage switch
        {
            ReplicaStage.Starting or ReplicaStage.Importing when size == 0 => Remove(),
            ReplicaStage.Starting
            or ReplicaStage.Importing
            or ReplicaStage.FinishingImport when Failure is { } problem => Fail(Remove(), problem),
            ReplicaStage.Importing when hasLeftPlainNode => Remove(),
            ReplicaStage.Importing when _set.Mirrored && MayPause() => Enter(ReplicaStage.FinishingImport),
            // The last pass of an import can't be called off: it may have ended already, and the plain folder with it.
            ReplicaStage.InUse when size == 0 && folder.IsReadyOn(folder.Primary) && !HasJustFailed(_set, situation) =>
                new(Enter(ReplicaStage.Exporting)) { PlainNode = _set.Primary.NodeId },
            ReplicaStage.InUse when size > 0 && _set.Problem.Length > 0 => Enter(ReplicaStage.InUse),
            ReplicaStage.Exporting or ReplicaStage.FinishingExport when Failure is { } problem => Fail(
                Enter(ReplicaStage.InUse),
                problem
            ),
            ReplicaStage.Exporting or ReplicaStage.FinishingExport when size > 0 || hasLeftPlainNode => Enter(
                ReplicaStage.InUse
            ),
            ReplicaStage.Exporting when MayPause() => Enter(ReplicaStage.FinishingExport),
            ReplicaStage.FinishingExport when Worker is { TaskDone: true } && !users.IsAssigned => Enter(
                ReplicaStage.Leaving
            ),
            ReplicaStage.Leaving when folder.IsConnected(folder.PlainNode) && folder.ViewOn(folder.PlainNode) is null =>
                Remove(),
            // As when a reboot has voided the export. A plain folder that is put into use all the same supersedes the copies.
            ReplicaStage.Leaving when folder.RefusalOn(folder.PlainNode) is { } refusal => Fail(
                Enter(ReplicaStage.InUse),
                refusal
            ),
            _ => _set.Clone(),
        };
    }

    public ReplicaSet Remove() => new(Enter(ReplicaStage.Removed)) { Restored = false, ConfirmedBy = null };

    private bool MayPause()
    {
        if (Worker is not { TaskDone: true })
            return false;
        Delay = situation.Restraint == Restraint.None ? users.FindDelay(folder.Primary) ?? "" : "the hold to end";
        return Delay.Length == 0;
    }

    private ReplicaSet Enter(ReplicaStage stage) =>
        new(_set)
        {
            Stage = stage,
            StageId = NewId(situation),
            Problem = "",
            ProblemUnixMs = 0,
        };

    private ReplicaSet Fail(ReplicaSet next, string problem) =>
        new(next) { Problem = problem, ProblemUnixMs = situation.NowUnixMs };
}
