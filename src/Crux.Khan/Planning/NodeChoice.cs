namespace Crux.Khan.Planning;

/// <summary>Chooses the nodes for the new instances of one service.</summary>
internal sealed class NodeChoice(
    ServiceInput input,
    NodeTable nodes,
    AllowedNodes allowed,
    Occupancy occupancy,
    HomeNodes? homes = null,
    ExcludedNodes? excluded = null
)
{
    /// <summary>Begins the rule for a node that has refused the service.</summary>
    public const string Refused = "refused by the node: ";

    /// <summary>For so few new instances, looking at every node for each of them costs less than building heaps.</summary>
    private const int MaxScans = 8;

    private readonly Dictionary<int, string> _refusals = input
        .Refusals.Where(it => nodes.Has(it.Node))
        .ToDictionary(it => nodes.IndexOf(it.Node), it => it.Reason);

    /// <summary>The nodes that may get a new instance.</summary>
    public IEnumerable<int> Candidates => Enumerable.Range(0, nodes.Count).Where(IsCandidate);

    /// <summary>The same without those that get one only as a last resort.</summary>
    public IEnumerable<int> Preferred => Enumerable.Range(0, nodes.Count).Where(IsPreferred);

    /// <summary>Why an allowed node gets no new instance, although those that it has may stay; null if it may get one.</summary>
    public string? FindBar(int node)
    {
        if (homes?.FindBar(node) is { } elsewhere)
            return elsewhere;
        if (excluded?.FindBar(node) is { } apart)
            return apart;
        if (_refusals.Count > 0 && _refusals.TryGetValue(node, out var reason))
            return Refused + reason;
        if (input.NeedsReplicas && !nodes[node].CanKeepReplicas)
            return $"two copies need {PlanNode.ReplicaTools}";
        var disk = nodes[node].Disk;
        return disk.IsFull ? "its disk is full"
            : disk.FreeBytes < input.Service.Program.DiskBytes ? "not enough free disk"
            : null;
    }

    /// <summary>The best node for each further instance, which it occupies. It ends when no node can take one.</summary>
    /// <param name="count">About how many will be read.</param>
    public IEnumerable<int> Place(int count)
    {
        // The first instance chooses the node for all that share its mounts.
        if (homes is { IsOpen: true } && (PlaceByScan(IsPreferred) ?? PlaceByScan(IsCandidate)) is { } first)
        {
            homes.Settle(first);
            yield return first;
        }
        else if (
            input.Favored is { } id
            && PlaceByScan(node => nodes[node].Id == id && IsPreferred(node)) is { } favored
        )
        {
            yield return favored;
        }
        foreach (var node in Place(count, IsPreferred).Concat(Place(count, IsCandidate)))
            yield return node;
    }

    /// <summary>Occupies the best node that is no last resort; null if there is none.</summary>
    public int? PlaceOnPreferred() => PlaceByScan(IsPreferred);

    private bool IsCandidate(int node) => allowed.Contains(node) && FindBar(node) is null;

    private bool IsPreferred(int node) =>
        IsCandidate(node)
        && !nodes[node].Disk.IsLow
        && (input.Avoided.Count == 0 || !input.Avoided.Contains(nodes[node].Id));

    private IEnumerable<int> Place(int count, Func<int, bool> isOpen)
    {
        var picker =
            count <= MaxScans ? null : new NodePicker(Enumerable.Range(0, nodes.Count).Where(isOpen), nodes, occupancy);
        while ((picker is null ? PlaceByScan(isOpen) : picker.Place()) is { } node)
            yield return node;
    }

    // It chooses the same node as NodePicker.
    private int? PlaceByScan(Func<int, bool> isOpen)
    {
        var best = default(int?);
        var bestRank = default((int, int, int, int));
        for (var node = 0; node < nodes.Count; node++)
        {
            var rank = occupancy.RankOf(node);
            if ((best is null || rank.CompareTo(bestRank) < 0) && isOpen(node) && occupancy.FindObstacle(node) is null)
            {
                best = node;
                bestRank = rank;
            }
        }
        if (best is not null)
            occupancy.Add(best.Value);
        return best;
    }
}
