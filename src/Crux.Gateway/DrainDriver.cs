using System.Collections.Concurrent;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Gateway;

/// <summary>Counts the connections to each instance of this node, and tells the launcher when a stopping one has none left.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class DrainDriver(LauncherWatch launcher)
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<Use, bool> _uses = [];

    /// <summary>Counts a connection from before it is made. The caller must then check that the instance is not stopping.</summary>
    public Use Begin(string id)
    {
        var use = new Use(this, id);
        _uses[use] = true;
        return use;
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await foreach (var snapshot in launcher.WatchAsync(stopping))
        {
            var draining = snapshot
                .Instances.Where(view => view.State is { Phase: InstancePhase.Stopping, DrainDueBootMs: > 0 })
                .ToDictionary(view => view.Spec.Id, view => view.Spec);
            while (draining.Count > 0 && ReferenceEquals(snapshot, launcher.Current))
            {
                var busy = _uses
                    .Select(it => it.Key)
                    .Where(use => draining.TryGetValue(use.Id, out var spec) && Delays(use, spec))
                    .ToList();
                foreach (var use in busy)
                    use.End?.IsDraining = true;
                foreach (var id in draining.Keys.Except(busy.Select(use => use.Id)).ToList())
                {
                    await launcher.ReportDrainedAsync(id, stopping);
                    draining.Remove(id);
                }
                if (draining.Count > 0)
                    await Task.Delay(LookPeriod, stopping);
            }
        }
    }

    private static bool Delays(Use use, InstanceSpec spec) =>
        use.End is not { } end
        || !(end.HasPeerEnded || (!DrainRules.WaitsForIdle(spec) && end.IsIdleFor(DrainRules.IdleAfter)));

    /// <summary>One connection to an instance.</summary>
    public sealed class Use(DrainDriver driver, string id) : IDisposable
    {
        public string Id => id;

        /// <summary>Null until it is connected.</summary>
        public SocketEnd? End { get; set; }

        public void Dispose() => driver._uses.TryRemove(this, out _);
    }
}
