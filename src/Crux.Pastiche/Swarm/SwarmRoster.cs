namespace Crux.Pastiche.Swarm;

/// <summary>The nodes that hold or fetch one file, from which the leader picks each newcomer's neighbours.</summary>
/// <remarks>No IO. Not thread-safe. Neighbours connect back, so a node ends up with about twice as many as it is given.</remarks>
internal sealed class SwarmRoster(Random random)
{
    /// <summary>Neighbours given to one node.</summary>
    public const int Given = 8;

    /// <summary>A node connects back only while it has fewer neighbours than this.</summary>
    public const int MaxNeighbours = 32;

    /// <summary>Of those given, how many are chosen from the node's own rack first.</summary>
    private const int GivenNear = 5;

    private readonly Dictionary<string, Entry> _entries = [];
    private readonly Dictionary<string, List<Entry>> _racks = [];
    private readonly List<Entry> _all = [];

    public void Add(Holder node)
    {
        if (_entries.ContainsKey(node.NodeId))
            return;
        _all.Add(_entries[node.NodeId] = new Entry(node));
        _racks.TryAdd(node.Rack, []);
        _racks[node.Rack].Add(_all[^1]);
    }

    /// <summary>Adds a node, and chooses its neighbours.</summary>
    public List<Holder> Join(Holder node)
    {
        Add(node);
        var chosen = new List<Entry> { _entries[node.NodeId] };
        Choose(_racks[node.Rack], GivenNear + 1, chosen);
        Choose(_all, Given + 1, chosen);
        chosen.RemoveAt(0);
        chosen.ForEach(entry => entry.TimesGiven++);
        return chosen.ConvertAll(entry => entry.Node);
    }

    // From a random sample, with the nodes last that have no room left for a neighbour.
    private void Choose(List<Entry> from, int total, List<Entry> chosen)
    {
        const int Sample = 3 * Given;
        var sample =
            from.Count <= Sample
                ? from.OrderBy(_ => random.Next())
                : Enumerable.Range(0, Sample).Select(_ => from[random.Next(from.Count)]);
        chosen.AddRange([
            .. sample
                .Except(chosen)
                .OrderBy(entry => entry.TimesGiven >= MaxNeighbours - Given)
                .Take(total - chosen.Count),
        ]);
    }

    private sealed class Entry(Holder node)
    {
        public Holder Node => node;

        public int TimesGiven { get; set; }
    }
}
