using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;

namespace Crux.Scheduling.Jobs;

/// <summary>The age of the volumes that a <c>once</c> job works on. A migration's success says nothing of a newer, empty database.</summary>
/// <param name="EmptiedAt">The revision at which that data last began empty; 0 if that is unknown.</param>
/// <param name="IsMissing">Whether a service is yet to get its volumes, which will be empty unless they are restored.</param>
internal readonly record struct JobData(long EmptiedAt, bool IsMissing)
{
    /// <summary>Of the services that the job runs after: directly, or through others of its list.</summary>
    public static JobData Of(ListedService job, IntentSnapshot intent)
    {
        if (job.Statement is not { Schedule: null, After.Count: > 0 })
            return default;

        var listed = (intent.Lists.GetValueOrDefault(job.List)?.Services ?? []).ToDictionary(
            it => it.Name,
            it => it.Statement
        );
        var seen = new HashSet<string>();
        var open = new Stack<string>(job.Statement.After.Select(it => it.Service));
        var data = default(JobData);
        while (open.TryPop(out var name))
        {
            if (!seen.Add(name))
                continue;
            var statement = listed.GetValueOrDefault(name);
            foreach (var prerequisite in statement?.After ?? [])
                open.Push(prerequisite.Service);

            var ages = ListAges(name, intent);
            var isMissing =
                ages.Count == 0
                && statement
                    is { Program.Volumes.Count: > 0, Max: > 0, Count: not Khan.Model.Count.Number { Value: 0 } };
            // A job that may run again does so for any new volume. Another does only when none of the old data is left.
            var age = job.Statement.Program.RerunsOnChange ? ages.DefaultIfEmpty().Max() : ages.DefaultIfEmpty().Min();
            data = new(Math.Max(data.EmptiedAt, age), data.IsMissing || isMissing);
        }
        return data;
    }

    // For each name of a volume the oldest of the instances' copies, because a new replica gets its data from the others.
    private static List<long> ListAges(string service, IntentSnapshot intent) =>
        [
            .. from id in intent.VolumeIds.GetValueOrDefault(service, [])
            group intent.Volumes[id].EmptiedAt by (VolumeId.TryParse(id, out var volume) ? volume.Name : "") into copies
            select copies.Min(),
        ];
}
