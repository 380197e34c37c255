using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Where one service's instances are so far: which nodes can take another, and which of them is best.</summary>
internal sealed class Occupancy(Service service, NodeTable nodes, SetEvaluator sets, ExcludedNodes? excluded = null)
{
    private readonly Dictionary<int, int> _onNode = [];
    private readonly int[] _onRack = new int[nodes.RackCount];
    private readonly HashSet<(string Key, string Value)> _apartValues = [];
    private readonly bool _prefers = service.Preferences.Count > 0;
    private int[]? _scores;

    public void Add(int node) => Change(node, 1);

    public void Remove(int node) => Change(node, -1);

    /// <summary>Gives the nodes back what this service has taken.</summary>
    public void Release()
    {
        foreach (var (node, count) in _onNode)
            nodes.Reserve(node, service.Program, -count);
    }

    /// <summary>The rule that keeps one more instance off a node; null if there is none.</summary>
    public string? FindObstacle(int node)
    {
        foreach (var key in service.Apart)
        {
            if (key == "node" ? OnNode(node) > 0 : _apartValues.Contains((key, nodes[node].ValueOf(key) ?? "")))
                return $"apart {key}";
        }
        return excluded?.FindObstacle(node) ?? nodes.FindShortage(node, service.Program);
    }

    /// <summary>Lower is better: fewest instances of this service, most preferred, fewest of them in the rack, fewest instances of any service.</summary>
    public (int OnNode, int Dislike, int OnRack, int Load) RankOf(int node) =>
        (OnNode(node), _prefers ? -(_scores ??= Score())[node] : 0, _onRack[nodes.RackOf[node]], nodes.Load[node]);

    private int OnNode(int node) =>
        _onRack[nodes.RackOf[node]] > 0 && _onNode.TryGetValue(node, out var count) ? count : 0;

    private void Change(int node, int sign)
    {
        _onNode[node] = OnNode(node) + sign;
        _onRack[nodes.RackOf[node]] += sign;
        nodes.Reserve(node, service.Program, sign);
        foreach (var key in service.Apart)
        {
            var value = (key, nodes[node].ValueOf(key) ?? "");
            _ = sign > 0 ? _apartValues.Add(value) : _apartValues.Remove(value);
        }
    }

    // Doubled, so that half a weight is a whole number.
    private int[] Score()
    {
        var scores = new int[nodes.Count];
        foreach (var preference in service.Preferences)
        {
            var members = preference.Set is null ? null : sets.Evaluate(preference.Set);
            var near = preference.Near is null ? [] : sets.NodesOf(preference.Near).ToHashSet();
            var nearRacks = near.Select(node => nodes[node].Rack).Where(rack => rack.Length > 0).ToHashSet();
            for (var node = 0; node < nodes.Count; node++)
                scores[node] +=
                    preference.Weight
                    * (
                        members?[node] == true || near.Contains(node) ? 2
                        : nearRacks.Contains(nodes[node].Rack) ? 1
                        : 0
                    );
        }
        return scores;
    }
}
