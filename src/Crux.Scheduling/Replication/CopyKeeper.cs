using Crux.Contracts.Instances;
using Crux.Intent;
using static Crux.Scheduling.Replication.ReplicaSets;

namespace Crux.Scheduling.Replication;

/// <summary>
/// All that one node does about one replicated folder. The arbiter comes first. While that has nothing to do,
/// the copy gets the size and the content that proctor asks for.
/// </summary>
public sealed class CopyKeeper(NodeId self, string owner)
{
    private readonly ReplicaMachine _arbiter = new(self);
    private ReplicaRecord? _swapped;

    public CopyStep Next(Instant now, CopyFacts facts)
    {
        var step = Decide(now, facts);
        if (step.Call is { Command: ReplicaCommand.Retire } call)
            call.IsOrphan = facts.Set!.Orphans.Contains(facts.Copy!.Id.Serial);
        return step;
    }

    /// <summary>Tells it that the store has taken its last swap.</summary>
    public void Won(long revision) => _arbiter.Won(_swapped! with { Epoch = revision });

    private CopyStep Decide(Instant now, CopyFacts facts)
    {
        var status = facts.Copy is { } copy ? StatusOf(copy, facts.BootMs) : null;
        // What a later release has recorded is as good as unknown.
        var set = facts.Set is { Version: ReplicaSets.Version } known ? known : null;
        if (set is { Restored: false, Stage: ReplicaStage.Leaving or ReplicaStage.Removed })
            return End(status, set);

        var step = _arbiter.Next(now, ArbiterFactsOf(status, set, facts));
        switch (step)
        {
            case ReplicaStep.Run run:
                return new() { Call = CallOf(run, set) };
            case ReplicaStep.Swap swap:
                _swapped = swap.Record;
                return new() { Swap = set!.With(swap.Record, facts.UnixMs) };
            default:
                var call = set is { Restored: false } && facts.Copy is { } own ? Furnish(own, set) : null;
                return new() { Call = call, IsSettled = call is null && IsSettled(status, set, step) };
        }
    }

    private static ReplicaStatus StatusOf(ReplicaView copy, long bootMs) =>
        new(IdOf(copy.Id), IdOf(copy.Peer))
        {
            Disk = copy.Disk,
            PeerDisk = copy.PeerDisk,
            Link = copy.Link,
            ApartFor = TimeSpan.FromMilliseconds(copy.ApartSinceBootMs > 0 ? bootMs - copy.ApartSinceBootMs : 0),
            IsPrimary = copy.Primary,
            IsPeerPrimary = copy.PeerPrimary,
            IsFrozen = copy.Frozen,
            HasPermit = copy.Permit,
            IsOpen = copy.Open,
        };

    private static ReplicaFacts ArbiterFactsOf(ReplicaStatus? status, ReplicaSet? set, CopyFacts facts) =>
        new(status, set?.ToRecord(facts.Revision))
        {
            HasStore = facts.HasStore,
            IsPeerLost = facts.IsPeerLost,
            WantedPrimary = set is { WantedPrimary.IsEmpty: false } ? NodeOf(set.WantedPrimary) : null,
            WantedSecondary = set?.WantedSecondary is { } wanted ? IdOf(wanted) : null,
        };

    // Only a change that the launcher or group info reports can give it something to do.
    private static bool IsSettled(ReplicaStatus? status, ReplicaSet? set, ReplicaStep step)
    {
        if (status is null)
            return set is not null;
        var hasOnePrimary = status.IsPrimary != status.IsPeerPrimary;
        return step is ReplicaStep.Wait { For: ReplicaWait.Nothing }
            && set is { Mirrored: true, IsSwitching: false }
            && status.IsInSync
            && hasOnePrimary;
    }

    private CopyStep End(ReplicaStatus? status, ReplicaSet set)
    {
        var isLeaving = set.Stage == ReplicaStage.Leaving;
        // The other copy stays until the plain folder is in use.
        if (status is null || (isLeaving && NodeOf(set.PlainNode) != self))
            return new() { IsSettled = true };
        var command =
            status.IsPrimary ? ReplicaMachine.StepDown(status).Command
            : isLeaving ? ReplicaCommand.Leave
            : ReplicaCommand.Retire;
        return new() { Call = CallOf(command) };
    }

    private ReplicaCall? Furnish(ReplicaView copy, ReplicaSet set)
    {
        var id = IdOf(copy.Id);
        if (id != IdOf(set.Primary) && id != IdOf(set.Secondary))
            return null;
        var task = TaskOf(copy, set);
        var isStale = copy.TaskId != set.StageId && (task != ContentTask.None || (copy.TaskId != 0 && copy.Ready));
        if (id == IdOf(set.Primary) && copy is { Open: true, Frozen: false } && isStale)
            return new(CallOf(ReplicaCommand.SetTask)) { Task = task, TaskId = set.StageId };
        return copy.SizeBytes < set.SizeBytes ? new(CallOf(ReplicaCommand.Grow)) { SizeBytes = set.SizeBytes } : null;
    }

    private ContentTask TaskOf(ReplicaView copy, ReplicaSet set)
    {
        var isPlainNode = NodeOf(set.PlainNode) == self;
        return set.Stage switch
        {
            ReplicaStage.Starting when !copy.Ready => ContentTask.StartEmpty,
            ReplicaStage.Importing when isPlainNode && !copy.Ready => ContentTask.Import,
            ReplicaStage.FinishingImport when isPlainNode && !copy.Ready => ContentTask.FinishImport,
            ReplicaStage.Exporting when isPlainNode && copy.Ready => ContentTask.Export,
            ReplicaStage.FinishingExport when isPlainNode => ContentTask.FinishExport,
            _ => ContentTask.None,
        };
    }

    private ReplicaCall CallOf(ReplicaCommand command) => new() { Owner = owner, Command = command };

    private ReplicaCall CallOf(ReplicaStep.Run run, ReplicaSet? set) =>
        run.Command switch
        {
            ReplicaCommand.Create => new(CallOf(run.Command))
            {
                Id = NameOf(run.Id),
                Peer = NameOf(run.Peer),
                SizeBytes = set!.SizeBytes,
            },
            ReplicaCommand.ChangePeer => new(CallOf(run.Command)) { Peer = NameOf(run.Peer) },
            _ => CallOf(run.Command),
        };
}
