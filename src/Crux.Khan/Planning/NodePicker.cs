namespace Crux.Khan.Planning;

/// <summary>Gives the best node for each new instance of one service, in logarithmic time.</summary>
/// <remarks>A new instance changes the rank of every node in its rack alike. So each rack has a heap of nodes, and the racks are in a heap by their best node.</remarks>
internal sealed class NodePicker
{
    private readonly Occupancy _occupancy;
    private readonly PriorityQueue<PriorityQueue<int, (int, int, int, int)>, (int, int, int, int, int)> _racks = new();

    public NodePicker(IEnumerable<int> candidates, NodeTable nodes, Occupancy occupancy)
    {
        _occupancy = occupancy;
        foreach (var rack in candidates.GroupBy(node => nodes.RackOf[node]))
            Offer(new PriorityQueue<int, (int, int, int, int)>(rack.Select(node => (node, RankInRack(node)))));
    }

    /// <summary>Adds an instance to the best node that can take one, and returns that node; null if none can.</summary>
    public int? Place()
    {
        while (_racks.TryDequeue(out var rack, out _))
        {
            // Nodes only get fuller here, so one that can't take an instance is dropped for good.
            var node = rack.Dequeue();
            var fits = _occupancy.FindObstacle(node) is null;
            if (fits)
            {
                _occupancy.Add(node);
                rack.Enqueue(node, RankInRack(node));
            }
            Offer(rack);
            if (fits)
                return node;
        }
        return null;
    }

    private (int, int, int, int) RankInRack(int node)
    {
        var (onNode, dislike, _, load) = _occupancy.RankOf(node);
        return (onNode, dislike, load, node);
    }

    private void Offer(PriorityQueue<int, (int, int, int, int)> rack)
    {
        if (!rack.TryPeek(out var best, out _))
            return;
        var (onNode, dislike, onRack, load) = _occupancy.RankOf(best);
        _racks.Enqueue(rack, (onNode, dislike, onRack, load, best));
    }
}
