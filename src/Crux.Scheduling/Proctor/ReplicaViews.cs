using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Pairs;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Proctor;

/// <summary>Describes the folders that have two copies, for <c>crux volume ls</c> and <c>crux status</c>.</summary>
internal static class ReplicaViews
{
    private const int FullPercent = 85;

    /// <summary>Null if the folder has one copy.</summary>
    public static ReplicaState? Describe(string owner, ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        if (ReplicatedFolder.Find(owner, situation.Intent, situation.Book) is not { } folder)
            return null;
        var note = NoteOf(owner, snapshot);
        var weakness = ReplicaText.FindOutage(folder) ?? ReplicaText.FindWeakness(folder);
        if (weakness is not null && situation.Restraint == Restraint.Starting)
            weakness = "the scheduler, which has just started, to hear from the nodes";
        return new()
        {
            Stage = folder.Set.Stage,
            SizeBytes = folder.Set.HeldBytes > 0 ? folder.Set.HeldBytes : folder.Set.SizeBytes,
            TotalBytes = folder.PrimaryCopy?.TotalBytes ?? 0,
            FreeBytes = folder.PrimaryCopy?.FreeBytes ?? 0,
            Copies = { DescribeCopy(folder, folder.Primary), DescribeCopy(folder, folder.Secondary) },
            Redundant = weakness is null && note.TakeoverProblem.Length == 0,
            WaitsFor = (folder.IsPlain && note.Delay.Length > 0 ? null : weakness) ?? note.Delay,
            AloneUnixMs = folder.Set.AloneUnixMs,
            TakeoverProblem = note.TakeoverProblem,
        };
    }

    /// <summary>What a drain waits for until a service's folders have switched over; null if none has to.</summary>
    public static (string Text, bool IsStuck)? FindSwitchover(string service, ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        if (situation.Intent.Replicas.IsEmpty)
            return null;
        var drained = situation
            .Book.InstancesOf(service)
            .Where(instance => situation.Intent.Drains.ContainsKey(instance.Node))
            .SelectMany(instance => instance.Assignment.VolumeIds)
            .Select(id => ReplicatedFolder.Find(id.Owner, situation.Intent, situation.Book));
        if (drained.OfType<ReplicatedFolder>().FirstOrDefault() is not { } folder)
            return null;

        var note = NoteOf(folder.Owner, snapshot);
        var second = DescribeCopy(folder, folder.Secondary);
        var left = second.OutOfSyncBytes > 0 ? $" ({second.OutOfSyncBytes >> 20} MiB left)" : "";
        var isStuck =
            second.State is CopyStates.Away or CopyStates.Failed
            || note.TakeoverProblem.Length > 0
            || situation.Intent.Drains.ContainsKey(folder.Secondary);
        return (note.Delay.Length > 0 ? note.Delay + left : $"its volumes to switch over to {second.Node}", isStuck);
    }

    public static IEnumerable<Trouble> FindTroubles(ProctorSnapshot snapshot, string horde)
    {
        var notes = snapshot
            .Outcomes.Values.Where(outcome => outcome.CopyNotes.Count > 0 && ServiceNames.IsIn(horde, outcome.Name))
            .SelectMany(outcome => outcome.CopyNotes);
        foreach (var (owner, note) in notes)
        {
            var folder = ReplicatedFolder.Find(owner, snapshot.Situation.Intent, snapshot.Situation.Book);
            if (folder is null && note.Shortage.Length > 0)
                yield return Of(
                    "copy-missing",
                    owner,
                    $"The volumes of {owner} have no second copy yet: {note.Shortage}"
                );
            if (folder is null)
                continue;
            if (FindWeakness(folder, note) is { } weakness)
                yield return weakness;
            if (ReplicaText.FindGrowthProblem(folder) is { } problem)
                yield return Of("volume-size", owner, $"The volume {ReplicaText.IdOf(folder)} {problem}");
            if (FindShortageOfRoom(folder) is { } full)
                yield return full;
        }
    }

    /// <summary>Copies that have returned after a snapshot took their place.</summary>
    public static IEnumerable<Trouble> FindOrphans(Situation situation) =>
        from node in situation.Book.Nodes.Values
        from orphan in node.Report.OrphanedCopies
        select new Trouble
        {
            Kind = "copy-orphaned",
            Subject = orphan.Owner,
            Text =
                $"{node.Inventory.Name} keeps a copy of {orphan.Owner} from before a restore. It may have newer data than the snapshot.",
            Advice =
                $"To read it there, run 'mount -o loop {orphan.Path}/data /mnt'. Delete {orphan.Path} when you no longer need it.",
        };

    public static PairNote NoteOf(string owner, ProctorSnapshot snapshot) =>
        snapshot.Outcomes.GetValueOrDefault(owner[..owner.LastIndexOf('.')])?.CopyNotes.GetValueOrDefault(owner)
        ?? new();

    private static CopyState DescribeCopy(ReplicatedFolder folder, NodeId node)
    {
        var state = ReplicaText.StateOf(folder, node);
        return new()
        {
            NodeId = ReplicaSets.BytesOf(node),
            Node = folder.NameOf(node),
            Primary = node == folder.Primary,
            State = state,
            Incomplete = folder.ViewOn(node) is { Disk: DiskState.Inconsistent },
            OutOfSyncBytes = state == CopyStates.Syncing ? folder.ViewOn(node)!.OutOfSyncBytes : 0,
        };
    }

    private static Trouble? FindWeakness(ReplicatedFolder folder, PairNote note)
    {
        var set = folder.Set;
        var subject = $"The volume {ReplicaText.IdOf(folder)}";
        if (set.Problem.Length > 0)
            return Of("copy-stuck", folder.Owner, $"{subject} keeps its second copy for now: {set.Problem}");
        if (!folder.IsPausing && set.Stage != ReplicaStage.Starting && ReplicaText.FindOutage(folder) is { } outage)
            return Of("copy-lost", folder.Owner, $"{subject} can't be used. It waits for {outage}");
        if (ReplicaText.FindWeakness(folder) is { } weakness)
        {
            var lack =
                set.AloneUnixMs > 0
                    ? $"has had one current copy since {ReplicaText.TimeOf(set.AloneUnixMs)}"
                    : "has no current second copy";
            var shortage = note.Shortage.Length > 0 ? $", and {note.Shortage}" : "";
            var kind = set.IsNew || folder.IsPlain ? "copy-missing" : "copy-lost";
            return Of(kind, folder.Owner, $"{subject} {lack}. It waits for {weakness}{shortage}");
        }
        var second = folder.NameOf(folder.Secondary);
        return note.TakeoverProblem.Length == 0
            ? null
            : Of("no-failover", folder.Owner, $"{subject} could not fail over to {second}: {note.TakeoverProblem}");
    }

    private static Trouble? FindShortageOfRoom(ReplicatedFolder folder)
    {
        if (folder.PrimaryCopy is not { TotalBytes: > 0 } copy)
            return null;
        var used = 100 - (100 * copy.FreeBytes / copy.TotalBytes);
        return used < FullPercent
            ? null
            : new(Of("volume-full", folder.Owner, $"The volume {ReplicaText.IdOf(folder)} is {used}% full"))
            {
                Advice = "Raise its 'size', and apply the list. It grows while it runs.",
            };
    }

    private static Trouble Of(string kind, string owner, string text) =>
        new()
        {
            Kind = kind,
            Subject = owner,
            Service = owner[..owner.LastIndexOf('.')],
            Text = $"{text.TrimEnd('.')}.",
            Advice = "See 'crux volume ls'.",
        };
}
