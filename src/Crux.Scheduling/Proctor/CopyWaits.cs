using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Proctor;

/// <summary>What <c>apply --wait</c> waits for until a service's folders have the copies and the size that their list asks for.</summary>
internal static class CopyWaits
{
    /// <summary>Null if they have. A copy that is merely away or behind does not count, so that a list can be applied meanwhile.</summary>
    public static CopyWait? Find(ListedService service, ServicePlan plan, ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        if (situation.Intent.Replicas.IsEmpty && !ReplicatedFolders.IsWantedBy(situation.Catalog, service))
            return null;
        // By the plan, because the instances are unassigned during the one stop.
        var own = plan
            .Slots.Where(_ => service.Statement.Program.Volumes.Count > 0)
            .Select(slot => $"{service.Name}.{slot.Index}");
        var named = situation.StorageOf(service).IdsOf(service.Statement).Select(id => id.Owner);
        return own.Union(named).Select(owner => FindOf(owner, snapshot)).OfType<CopyWait>().MaxBy(wait => wait.Stuck);
    }

    private static CopyWait? FindOf(string owner, ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        var name = HordeNames.LocalOf(owner);
        var note = ReplicaViews.NoteOf(owner, snapshot);
        var size = ReplicatedFolders.SizeOf(situation.Catalog, owner);
        if (ReplicatedFolder.Find(owner, situation.Intent, situation.Book) is not { } folder)
            return size is not > 0 ? null
                : note.Shortage.Length > 0 ? Stuck($"{name} has no second copy yet: {note.Shortage}")
                : new() { Text = $"{name} is gaining its second copy" };
        if (folder.Set.Problem.Length > 0)
            return Stuck($"{name} keeps its second copy for now: {folder.Set.Problem}");
        var isGaining =
            folder.Set.Stage is ReplicaStage.Starting or ReplicaStage.Importing or ReplicaStage.FinishingImport;
        if (isGaining || size == 0)
            return DescribeConversion(
                folder,
                $"{name} is {(isGaining ? "gaining" : "losing")} its second copy",
                note.Delay
            );
        if (size is null || size <= folder.Set.HeldBytes || folder.Set.Restored)
            return null;
        return ReplicaText.FindGrowthProblem(folder) is { } problem
            ? Stuck($"{name} {problem}")
            : new() { Text = $"{name} is growing" };
    }

    private static CopyWait DescribeConversion(ReplicatedFolder folder, string text, string delay)
    {
        var wait = delay.Length > 0 ? delay : ReplicaText.FindOutage(folder) ?? ReplicaText.FindWeakness(folder);
        var isCopying =
            !folder.Set.IsNew && folder.PrimaryCopy is { Open: true, Frozen: false, Link: CopyLink.Connected };
        return new()
        {
            Text = wait is null ? text : $"{text}, and waits for {wait}",
            CopiesFiles = isCopying && delay.Length == 0,
        };
    }

    private static CopyWait Stuck(string text) => new() { Text = text, Stuck = true };
}
