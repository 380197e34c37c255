namespace Crux.Khan.Planning;

/// <summary>The nodes that <c>apart from</c> closes to one service, each with its rule.</summary>
/// <remarks>
/// An instance gives way only to one that is planned on its node, so that of two which share a node only one moves.
/// A new instance also avoids a node that the other service is leaving. Otherwise two services could wait for each other's nodes.
/// </remarks>
internal sealed class ExcludedNodes
{
    private readonly Dictionary<int, string> _planned = [];
    private readonly Dictionary<int, string> _occupied = [];

    /// <param name="plannedOf">The nodes that another service has reserved.</param>
    public ExcludedNodes(
        string service,
        Separations separations,
        NodeTable nodes,
        Func<string, IEnumerable<int>> plannedOf
    )
    {
        foreach (var (other, rule) in separations.Of(service))
        {
            foreach (var node in plannedOf(other))
                _planned.TryAdd(node, rule);
            foreach (var node in separations.NodesOf(other).Where(nodes.Has))
                _occupied.TryAdd(nodes.IndexOf(node), rule);
        }
    }

    /// <summary>The nodes that get no new instance, in order.</summary>
    public IEnumerable<int> All => _planned.Keys.Union(_occupied.Keys).Order();

    /// <summary>Why no instance may stay on a node; null if one may.</summary>
    public string? FindObstacle(int node) => _planned.GetValueOrDefault(node);

    /// <summary>Why a node gets no new instance; null if it may get one.</summary>
    public string? FindBar(int node) => FindObstacle(node) ?? _occupied.GetValueOrDefault(node);
}
