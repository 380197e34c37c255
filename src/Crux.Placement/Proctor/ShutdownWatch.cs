using System.Collections.Concurrent;
using Crux.Machines.Flock.Events;
using Crux.Node.Systems;

namespace Crux.Placement.Proctor;

/// <summary>Remembers which nodes have left the flock with a goodbye, as one does whose machine shuts down.</summary>
/// <remarks>Thread-safe. It runs on every node, so that the next leader knows about the last one.</remarks>
internal sealed class ShutdownWatch(NodeContext node)
{
    /// <summary>Longer than an election and a grace. By then proctor has stored what it needs.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<NodeId, Instant> _until = [];

    public IEnumerable<NodeId> Recent => _until.Where(it => node.Clock.Now() < it.Value).Select(it => it.Key);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await foreach (var left in Departures.WatchAsync(node, cancellationToken))
        {
            var now = node.Clock.Now();
            foreach (var old in _until.Where(it => it.Value <= now || it.Key == left.Member.Id))
                _until.TryRemove(old);
            if (left.Why == Departure.Left)
                _until[left.Member.Id] = now + Memory;
        }
        // A node without a real flock has no departures, and its other loops must go on.
        await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
    }
}
