using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;

namespace Crux.Scheduling.Jobs;

/// <summary>The age of the volumes that a <c>once</c> job works on. A migration's success says nothing of a newer, empty database.</summary>
/// <param name="EmptiedAt">The revision at which that data last began empty; 0 if that is unknown.</param>
/// <param name="IsMissing">Whether a service is yet to get its volumes, which will be empty unless they are restored.</param>
internal readonly record struct JobData(long EmptiedAt, bool IsMissing)
{
    /// <summary>Of its own named volumes, and of the services that it runs after: directly, or through others of its list.</summary>
    public static JobData Of(ListedService job, IntentSnapshot intent)
    {
        if (job.Statement is not ({ Schedule: null } and ({ After.Count: > 0 } or { Program.NamedVolumes.Count: > 0 })))
            return default;

        var listed = (intent.Lists.GetValueOrDefault(job.List)?.Services ?? []).ToDictionary(
            it => it.Name,
            it => it.Statement
        );
        // The job's first run gives its own volumes their node, so it does not wait for them.
        var data = new JobData(AgeFor(job, ListNamedAges(job.Statement, job.List, intent)), IsMissing: false);
        foreach (var name in ListPrerequisites(job, intent))
        {
            var statement = listed.GetValueOrDefault(name);
            List<long> ages = [.. ListAges(name, statement, intent), .. ListNamedAges(statement, job.List, intent)];
            var isMissing =
                ages.Count == 0
                && statement is { Max: > 0, Count: not Count.Number { Value: 0 } }
                && (
                    statement.Program.Volumes.Count > 0
                    || (!statement.Program.IsJob && statement.Program.NamedVolumes.Any(it => !it.IsReadOnly))
                );
            data = new(Math.Max(data.EmptiedAt, AgeFor(job, ages)), data.IsMissing || isMissing);
        }
        return data;
    }

    /// <summary>The services that a job runs after: directly, or through others of its list.</summary>
    public static IEnumerable<string> ListPrerequisites(ListedService job, IntentSnapshot intent)
    {
        var listed = (intent.Lists.GetValueOrDefault(job.List)?.Services ?? []).ToLookup(it => it.Name);
        var seen = new HashSet<string>();
        var open = new Stack<string>(job.Statement.After.Select(it => it.Service));
        while (open.TryPop(out var name))
        {
            if (!seen.Add(name))
                continue;
            yield return name;
            foreach (var prerequisite in listed[name].SelectMany(it => it.Statement.After))
                open.Push(prerequisite.Service);
        }
    }

    // A job that may run again does so for any new volume. Another does only when none of the old data is left.
    private static long AgeFor(ListedService job, List<long> ages) =>
        job.Statement.Program.RerunsOnChange ? ages.DefaultIfEmpty().Max() : ages.DefaultIfEmpty().Min();

    // Of those that it writes to.
    private static List<long> ListNamedAges(Service? statement, string list, IntentSnapshot intent) =>
        [
            .. from mount in statement?.Program.NamedVolumes ?? []
            from volume in intent.ListVolumes.GetValueOrDefault(list)?.Volumes ?? []
            where !mount.IsReadOnly && volume.Name == mount.Name && intent.Volumes.ContainsKey($"{volume.Id}")
            select intent.Volumes[$"{volume.Id}"].EmptiedAt,
        ];

    // For each name of a volume the oldest of the instances' copies, because a new replica gets its data from the others.
    private static List<long> ListAges(string service, Service? statement, IntentSnapshot intent) =>
        [
            .. from id in intent.VolumeIds.GetValueOrDefault(service, [])
            where statement is null || intent.NamedVolumesAt(service).All(it => $"{it.Volume.Id}" != id)
            group intent.Volumes[id].EmptiedAt by (VolumeId.TryParse(id, out var volume) ? volume.Name : "") into copies
            select copies.Min(),
        ];
}
