using Crux.Machines.Flock.Events;
using Crux.Node.Flock;

namespace Crux.Node.Bootstrap;

/// <summary>The flock's events that other parts act on, kept until those parts are there. Make it before the flock starts, and read each queue once.</summary>
/// <remarks>A queue for each: an order is raised once, and a thousand members that come at once must not push it out.</remarks>
internal sealed class NewsQueues(FlockDriver flock)
{
    public IAsyncEnumerable<FlockEvent> ToObey { get; } = flock.WatchEventsAsync(news => news is OrderTaken or FlockSealed, CancellationToken.None);

    /// <summary>Beside what is done about an order, never before it: a revocation must not wait for a slow disk.</summary>
    public IAsyncEnumerable<FlockEvent> ToRecord { get; } = flock.WatchEventsAsync(news => news is OrderTaken, CancellationToken.None);

    public IAsyncEnumerable<FlockEvent> Alarms { get; } = flock.WatchEventsAsync(IsAlarm, CancellationToken.None);

    private static bool IsAlarm(FlockEvent news) =>
        news is NameTaken or AttributesHeldBack or CloneSeen or PutAside or PartitionSeen or SelfStalled or SelfLagging or SelfEvicted or SteppedDown or ForeignFlock or FlockSealed;
}
