using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Launcher.Disks;

/// <summary>Measures what has ended, and removes what <see cref="LeftoverRules"/> chooses. It never touches a volume.</summary>
/// <remarks>Thread-safe. Its calls block, so the supervisor's loop makes none.</remarks>
internal sealed class LeftoverDriver(LauncherSite site, InstanceTable table)
{
    private readonly Lock _gate = new();

    // What has ended does not grow, so each is measured once.
    private readonly Dictionary<string, long> _programs = [];
    private readonly Dictionary<Instance, (long Files, long Record)> _instances = [];

    /// <summary>Keeps the leftovers within their limits.</summary>
    public void Trim()
    {
        lock (_gate)
        {
            // First, so that the free space is current.
            EmptyTrash();
            if (Remove(LeftoverRules.Choose(List(), DiskRoom.Of(site.Folder))) is > 0 and var bytes)
                site.Log(
                    $"Removed {DiskText.Size(bytes)} of ended instances and unused programs, to keep space free on the disk."
                );
        }
    }

    /// <summary>Removes all leftovers, and returns their bytes.</summary>
    public long Prune()
    {
        lock (_gate)
        {
            site.Trash.Retry();
            return Remove([.. List().OrderBy(it => it.Kind)]);
        }
    }

    private long Remove(List<Leftover> leftovers)
    {
        var bytes = leftovers.Where(TryRemove).Sum(it => it.Bytes);
        EmptyTrash();
        return bytes;
    }

    private void EmptyTrash() =>
        Try(() =>
        {
            site.Trash.Empty();
            return true;
        });

    private bool TryRemove(Leftover leftover)
    {
        if (leftover.Kind == LeftoverKind.Program)
            return Try(() =>
                site.Artifacts.TryRemove(leftover.Name, () => table.UsedArtifacts.Contains(leftover.Name))
            );
        // The id may have been started again since it was measured.
        if (table.Find(leftover.Name) is not { } instance || !_instances.TryGetValue(instance, out var sizes))
            return false;
        if (leftover.Kind == LeftoverKind.Record)
            return Try(() => table.TryForget(instance));
        if (!Try(() => table.TryRemoveFiles(instance)))
            return false;
        _instances[instance] = sizes with { Files = 0 };
        return true;
    }

    // One that can't be removed must not keep the others.
    private bool Try(Func<bool> remove)
    {
        try
        {
            return remove();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            site.Log($"Can't remove unused files: {problem.Message}");
            return false;
        }
    }

    private List<Leftover> List()
    {
        var used = table.UsedArtifacts;
        // A shared layer counts for one of the unused images, and for none if an image in use has it.
        var counted = used.SelectMany(site.Artifacts.TreesOf).ToHashSet();
        var programs = site
            .Artifacts.All.Except(used)
            .Order(StringComparer.Ordinal)
            .Select(path => (Path: path, Trees: site.Artifacts.TreesOf(path).Where(counted.Add).ToList()))
            .ToList();
        var ended = table.All.Where(table.HasEnded).ToList();
        Measure([.. programs.SelectMany(it => it.Trees)], ended);
        var leftovers = programs.ConvertAll(it => new Leftover(
            LeftoverKind.Program,
            it.Path,
            it.Trees.Sum(tree => _programs[tree])
        ));
        foreach (var instance in ended)
        {
            var (files, record) = _instances[instance];
            if (files > 0)
                leftovers.Add(new(LeftoverKind.Files, instance.Spec.Id, files));
            // The record of a finished job keeps it from running again.
            if (instance.View.State.Phase == InstancePhase.Stopped)
                leftovers.Add(new(LeftoverKind.Record, instance.Spec.Id, record));
        }
        return leftovers;
    }

    private void Measure(List<string> programs, List<Instance> ended)
    {
        _programs.Keys.Except(programs).ToList().ForEach(path => _programs.Remove(path));
        _instances.Keys.Except(ended).ToList().ForEach(instance => _instances.Remove(instance));
        var newPrograms = programs.Except(_programs.Keys).ToList();
        var newlyEnded = ended.Except(_instances.Keys).ToList();
        if (newPrograms.Count + newlyEnded.Count == 0)
            return;
        var sizes = TreeSizes.Of(
            newPrograms.Concat(newlyEnded.SelectMany(instance => instance.Folder.Written)),
            site.Folder
        );
        newPrograms.ForEach(path => _programs[path] = sizes.GetValueOrDefault(path));
        foreach (var instance in newlyEnded)
            _instances[instance] = (instance.Folder.Written.Sum(sizes.GetValueOrDefault), instance.Folder.BytesOf("*"));
    }
}
