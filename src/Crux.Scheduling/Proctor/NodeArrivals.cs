namespace Crux.Scheduling.Proctor;

/// <summary>
/// Batches the arrivals and losses of nodes in a large flock, since each batch has every service planned again.
/// To proctor, a node whose first report waits here is a node whose report is still on its way.
/// </summary>
internal sealed class NodeArrivals
{
    private readonly SortedDictionary<NodeId, DeanReport> _waiting = [];

    /// <summary>Before this time no node is added or removed.</summary>
    public Instant NextBatch { get; private set; } = Instant.Zero;

    public Instant Due => _waiting.Count == 0 ? Instant.Never : NextBatch;

    /// <summary>Keeps the newest report of an unknown node. False if the node may be added at once.</summary>
    public bool TryDelay(NodeId node, DeanReport report, Instant now)
    {
        if (now < NextBatch)
            _waiting[node] = report;
        else
            _waiting.Remove(node);
        return now < NextBatch;
    }

    public void Forget(NodeId node) => _waiting.Remove(node);

    /// <summary>The reports that have waited long enough.</summary>
    public List<KeyValuePair<NodeId, DeanReport>> ListDue(Instant now) => now < Due ? [] : [.. _waiting];

    /// <summary>Call it in each step in which nodes were added or removed.</summary>
    public void NoteBatch(Instant now, int nodes) => NextBatch = Pace.AfterNodeChange(now, nodes);
}
