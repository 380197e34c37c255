using Crux.Machines.Flock.Events;
using Crux.Node.Flock;

namespace Crux.Node.Systems;

/// <summary>Tells a system why members leave, which the view's snapshots don't show.</summary>
public static class Departures
{
    /// <summary>The departures from now on. A slow reader misses some.</summary>
    public static IAsyncEnumerable<MemberLeft> WatchAsync(NodeContext node, CancellationToken cancellationToken) =>
        node.View is FlockDriver flock
            ? flock.WatchEventsAsync(news => news is MemberLeft, cancellationToken).OfType<MemberLeft>()
            : AsyncEnumerable.Empty<MemberLeft>();
}
