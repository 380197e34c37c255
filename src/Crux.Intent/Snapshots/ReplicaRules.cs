using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Khan.Syntax;

namespace Crux.Intent.Snapshots;

/// <summary>Finds the volumes of a list that would claim two copies and could not fail over, whichever nodes the flock has.</summary>
internal static class ReplicaRules
{
    public static IEnumerable<Objection> Check(IntentSnapshot intent, AppliedList list)
    {
        if (list.WithReplicas.Count == 0)
            return [];
        var storage = ListStorage.Of(intent, list, findRunning: _ => null);
        var services = list.Services.Select(service => service.Statement).ToList();
        var units = ReplicaUnit.Of(services, storage).Where(unit => unit.HasReplicas);
        return units
            .SelectMany(unit => FindMix(unit).Concat(FindTies(unit)).Concat(FindWrongSizes(unit, intent)))
            .Select(text => new Objection("", text));
    }

    private static IEnumerable<string> FindMix(ReplicaUnit unit)
    {
        var replicated = unit.Volumes.First(volume => volume.SizeBytes > 0);
        return from volume in unit.Volumes
            where volume.SizeBytes == 0
            select $"The volume {volume.Words} has one copy, and must be on one node with {replicated.Words}, which has two. "
                + $"The loss of that node would still stop their services. Give {volume.Id.Name} the words too: copies 2 size 1GiB.";
    }

    private static IEnumerable<string> FindTies(ReplicaUnit unit)
    {
        foreach (var service in unit.Services)
        {
            var name = HordeNames.LocalOf(service.Name);
            if (service.On is { } nodes)
                yield return $"{name} has 'on {nodes.Text}', which ties each instance to its node, so its volumes could never fail over. "
                    + "Write a count and 'where' in place of 'on', or remove 'copies 2'.";
            if (service.Program.StorageMounts.FirstOrDefault() is { } mount)
                yield return $"{name} writes to {mount.Source} on its node, which ties it to that node, so its volumes could never fail over. "
                    + "Make that a volume with two copies, or mount it 'read-only', or 'shared' if every node has the same files there.";
        }
    }

    private static IEnumerable<string> FindWrongSizes(ReplicaUnit unit, IntentSnapshot intent)
    {
        // Each further instance has a folder with only the service's own volumes.
        var further =
            from volume in unit.Volumes
            where volume.IsOwn
            from id in intent.VolumeIds.GetValueOrDefault(volume.Id.Service, [])
            let stored = VolumeId.TryParse(id, out var parsed) ? parsed : default
            where stored.Index > 0 && stored.Name == volume.Id.Name
            select volume with
            {
                Id = stored,
            };
        return unit
            .Volumes.Concat(further)
            .GroupBy(volume => volume.Id.Owner)
            .Select(folder => FindWrongSize([.. folder], intent.Replicas.GetValueOrDefault(folder.Key)))
            .OfType<string>()
            .Distinct();
    }

    private static string? FindWrongSize(List<SizedVolume> folder, ReplicaSet? present)
    {
        var bytes = SizedVolume.Sum(folder);
        var names = string.Join(" and ", folder.DistinctBy(it => it.Id.Name).Select(it => it.Words));
        var subject =
            folder.DistinctBy(it => it.Id.Name).Count() == 1 ? $"The volume {names}" : $"The folder of {names}";
        if (bytes > CopiesParser.MaxBytes)
            return $"{subject} would have {CopiesParser.TextOf(bytes)}, and the limit is {CopiesParser.TextOf(CopiesParser.MaxBytes)}. Lower a size.";
        if (bytes == 0 || present is not { Stage: not ReplicaStage.Removed } || bytes >= present.HeldBytes)
            return null;
        return $"{subject} has {CopiesParser.TextOf(present.HeldBytes)}, and can't shrink to {CopiesParser.TextOf(bytes)}. "
            + "Keep that size, or apply 'copies 1' first, and the smaller size once 'crux volume ls' shows one copy.";
    }
}
