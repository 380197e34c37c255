using System.Collections.Concurrent;
using Crux.Picket.Launching;

namespace Crux.Picket.Volumes;

/// <summary>The instances that this daemon has had frozen. Their checks wait.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class FrozenOwners
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _thaws = [];

    public void Add(string owner) => _thaws.TryAdd(owner, new(TaskCreationOptions.RunContinuationsAsynchronously));

    public void Remove(string owner)
    {
        if (_thaws.TryRemove(owner, out var thaw))
            thaw.SetResult();
    }

    public bool Contains(InstanceSpec spec) => Find(spec) is not null;

    public Task WhenRunningAsync(InstanceSpec spec, CancellationToken cancellationToken) =>
        Find(spec)?.Task.WaitAsync(cancellationToken) ?? Task.CompletedTask;

    private TaskCompletionSource? Find(InstanceSpec spec) =>
        !_thaws.IsEmpty && FreezeSession.OwnerOf(spec) is { } owner ? _thaws.GetValueOrDefault(owner) : null;
}
