using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Scheduling.Dean;

/// <summary>Keeps an instance from starting on a path that one which is being stopped can still write to.</summary>
internal sealed class PathHolds
{
    /// <summary>By id, the starts that picket's list does not show yet. Each may have a process all the same.</summary>
    private readonly Dictionary<string, (List<string> Paths, Instant Until)> _unlisted = [];

    private List<(string Id, string Path)> _held = [];

    public void BeginStart(InstanceSpec spec)
    {
        if (spec.WrittenPaths().ToList() is [_, ..] paths)
            _unlisted[spec.Id] = (paths, Instant.Never);
    }

    /// <param name="listedBy">When picket's list is sure to show the instance, if it has started.</param>
    public void EndStart(string id, Instant listedBy)
    {
        if (_unlisted.TryGetValue(id, out var start))
            _unlisted[id] = start with { Until = listedBy };
    }

    /// <summary>Call it with picket's instances that have not stopped, before each decision.</summary>
    public void Take(IReadOnlyDictionary<string, InstanceStatus> live, Func<string, bool> isWanted, Instant now)
    {
        foreach (var (id, _) in _unlisted.Where(it => it.Value.Until <= now || live.ContainsKey(it.Key)).ToList())
            _unlisted.Remove(id);

        var running = live.Values.SelectMany(status => status.WrittenPaths.Select(path => (status.Id, Path: path)));
        var starting = _unlisted.SelectMany(it => it.Value.Paths.Select(path => (Id: it.Key, Path: path)));
        _held = [.. running.Concat(starting).Where(it => !isWanted(it.Id))];
    }

    /// <summary>What an instance waits for; null if nothing.</summary>
    public string? FindObstacle(InstanceSpec spec)
    {
        if (!spec.StopFirst)
            return null;
        var holder = _held.Find(it => spec.WrittenPaths().Any(path => MountLine.Overlap(path, it.Path)));
        return holder.Id is null ? null : $"waits for {holder.Id} to exit, which can write to {holder.Path}";
    }
}
