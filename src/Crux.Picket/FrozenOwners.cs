using System.Collections.Concurrent;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Picket;

/// <summary>The instances that this daemon has had frozen. Their checks wait.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class FrozenOwners
{
    private readonly ConcurrentDictionary<StorageUse, TaskCompletionSource> _thaws = [];

    public void Add(StorageUse storage) =>
        _thaws.TryAdd(storage, new(TaskCreationOptions.RunContinuationsAsynchronously));

    public void Remove(StorageUse storage)
    {
        if (_thaws.TryRemove(storage, out var thaw))
            thaw.SetResult();
    }

    public bool Contains(InstanceSpec spec) => Find(spec) is not null;

    public Task WhenRunningAsync(InstanceSpec spec, CancellationToken cancellationToken) =>
        Find(spec)?.Task.WaitAsync(cancellationToken) ?? Task.CompletedTask;

    private TaskCompletionSource? Find(InstanceSpec spec) =>
        _thaws.IsEmpty ? null : _thaws.FirstOrDefault(it => it.Key.IsWrittenBy(spec)).Value;
}
