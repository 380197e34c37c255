using System.Collections.Concurrent;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Picket;

/// <summary>The instances that this daemon has had frozen, or that the launcher has paused with their copy. Their checks wait.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class FrozenOwners
{
    private readonly ConcurrentDictionary<StorageUse, TaskCompletionSource> _thaws = [];
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _copies = [];

    public void Add(StorageUse storage) =>
        _thaws.TryAdd(storage, new(TaskCreationOptions.RunContinuationsAsynchronously));

    public void Remove(StorageUse storage)
    {
        if (_thaws.TryRemove(storage, out var thaw))
            thaw.SetResult();
    }

    /// <summary>Call it with the copies of each snapshot.</summary>
    public void Follow(IEnumerable<ReplicaView> copies)
    {
        var frozen = copies.Where(copy => copy.Frozen).Select(copy => copy.Owner).ToList();
        foreach (var owner in frozen)
            _copies.TryAdd(owner, new(TaskCreationOptions.RunContinuationsAsynchronously));
        foreach (var owner in _copies.Keys.Except(frozen))
        {
            if (_copies.TryRemove(owner, out var thaw))
                thaw.SetResult();
        }
    }

    public bool Contains(InstanceSpec spec) => Find(spec) is not null;

    public Task WhenRunningAsync(InstanceSpec spec, CancellationToken cancellationToken) =>
        Find(spec)?.Task.WaitAsync(cancellationToken) ?? Task.CompletedTask;

    private TaskCompletionSource? Find(InstanceSpec spec) =>
        (_thaws.IsEmpty ? null : _thaws.FirstOrDefault(it => it.Key.IsWrittenBy(spec)).Value)
        ?? (_copies.IsEmpty ? null : _copies.FirstOrDefault(it => spec.VolumeOwners.Contains(it.Key)).Value);
}
