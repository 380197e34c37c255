using Crux.Services.Reeve;

namespace Crux.Picket.Discovery;

/// <summary>Keeps reeve following a set of services. Their offers then stay cached, and rollouts wait for this node.</summary>
/// <param name="changed">Called on any thread when an offer has changed.</param>
internal sealed class ServiceWatches(ReeveDriver reeve, Action changed) : IDisposable
{
    private readonly Dictionary<string, (CancellationTokenSource End, Task Running)> _watches = [];

    /// <summary>Follows exactly these from now on. A watch that reeve has refused is tried again.</summary>
    public void Follow(HashSet<string> services)
    {
        foreach (
            var (service, watch) in _watches
                .Where(it => it.Value.Running.IsCompleted || !services.Contains(it.Key))
                .ToList()
        )
        {
            _watches.Remove(service);
            watch.End.Cancel();
            watch.End.Dispose();
        }
        foreach (var service in services.Where(service => !_watches.ContainsKey(service)))
        {
            var end = new CancellationTokenSource();
            _watches[service] = (end, WatchAsync(Selector.Parse(service), end.Token));
        }
    }

    public void Dispose() => Follow([]);

    private async Task WatchAsync(Selector selector, CancellationToken cancellationToken)
    {
        await foreach (var _ in reeve.WatchAsync(selector, cancellationToken))
            changed();
    }
}
