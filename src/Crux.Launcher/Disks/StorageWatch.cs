using System.Collections.Concurrent;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Disks;

/// <summary>Finds out whether the instances with <see cref="InstanceSpec.WatchedStorage"/> have changed that storage.</summary>
/// <remarks>The evidence is the times of the files, so the next launcher finds the same.</remarks>
internal sealed class StorageWatch(LauncherSite site, InstanceTable table, Action changed)
{
    /// <summary>The pause between two searches of one run: this long, or this part of its age, or this many times the last search.</summary>
    private const long MinPauseMs = 1_000,
        PartOfAge = 60,
        TimesSearch = 4;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<string, Search> _searches = [];

    /// <summary>The view of an instance, with what is known of its storage.</summary>
    public InstanceView Describe(Instance instance)
    {
        var view = instance.View;
        if (_searches.GetValueOrDefault(view.Spec.Id) is not { } search)
            return view;
        // A search that began before a start or an exit may have missed what that has written.
        var holds = search.Change == StorageChange.Made || search.Moment == MomentOf(instance, view);
        return holds ? new(view) { StorageChange = search.Change } : view;
    }

    public void Run(CancellationToken stopping)
    {
        while (!stopping.WaitHandle.WaitOne(LookPeriod))
        {
            foreach (var id in _searches.Keys.Where(id => table.Find(id) is null))
                _searches.TryRemove(id, out _);
            foreach (var instance in table.All.Where(it => it.Spec.WatchedStorage.Count > 0))
                Look(instance);
        }
    }

    private static (Instance, int Runs, bool IsRunning, bool IsStopped) MomentOf(
        Instance instance,
        InstanceView view
    ) => (instance, view.State.Runs, view.State.Pid != 0, view.State.Phase == InstancePhase.Stopped);

    private void Look(Instance instance)
    {
        var moment = MomentOf(instance, instance.View);
        var last = _searches.GetValueOrDefault(instance.Spec.Id);
        var began = Libc.BootMs;
        if (
            last?.Change == StorageChange.Made
            || (last is not null && last.Moment == moment && began < last.NextBootMs)
        )
            return;

        var change = Find(instance);
        var ageMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - instance.Stored.WatchedSinceUnixMs;
        var pauseMs = Math.Max(Math.Max(MinPauseMs, ageMs / PartOfAge), (Libc.BootMs - began) * TimesSearch);
        var nextBootMs =
            change == StorageChange.Unknown ? Libc.BootMs + MinPauseMs
            : moment.IsRunning ? Libc.BootMs + pauseMs
            : long.MaxValue;
        _searches[instance.Spec.Id] = new(moment, change, nextBootMs);
        if (last is null || last.Moment != moment || last.Change != change)
            changed();
    }

    // Only among the paths that it can write to: the spec's list is not signed.
    private StorageChange Find(Instance instance)
    {
        var spec = instance.Spec;
        var volumes = spec
            .WrittenVolumes.Where(id => spec.WatchedStorage.Contains($"{id}"))
            .Select(id => TreeChanges.Find(site.Volumes.PathOf(id), SinceUnixMs(instance), WhileOpen(id.Owner)));
        var mounts = spec.WrittenPaths()
            .Intersect(spec.WatchedStorage)
            .Select(path => TreeChanges.Find(path, SinceUnixMs(instance)));
        var change = StorageChange.None;
        foreach (var hasChanged in volumes.Concat(mounts))
        {
            if (hasChanged == true)
                return StorageChange.Made;
            if (hasChanged is null)
                change = StorageChange.Unknown;
        }
        return change;
    }

    // If the clock was set back during its last run, a later write has an earlier time.
    private static long SinceUnixMs(Instance instance)
    {
        var state = instance.View.State;
        if (state.BootId != ProcessStat.BootId || state.StartedBootMs == 0)
            return instance.Stored.WatchedSinceUnixMs;
        var startByPresentClock = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - (Libc.BootMs - state.StartedBootMs);
        return Math.Min(instance.Stored.WatchedSinceUnixMs, startByPresentClock);
    }

    // A search would keep a closed copy's device busy, and would wait for a frozen one.
    private Func<bool>? WhileOpen(string owner) =>
        site.Volumes.IsMounted(owner) ? () => site.Replicas.IsReadable(owner) : null;

    /// <param name="Moment">How the instance stood when it began.</param>
    private sealed record Search((Instance, int, bool, bool) Moment, StorageChange Change, long NextBootMs);
}
