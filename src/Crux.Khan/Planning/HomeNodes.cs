using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Keeps new instances on the node that has the data of their mounts. On another node the same path holds other files.</summary>
internal sealed class HomeNodes
{
    private readonly SharedPaths _paths;
    private readonly NodeTable _nodes;
    private readonly HashSet<NodeId> _homes = [];
    private string _rule = "";

    private HomeNodes(SharedPaths paths, NodeTable nodes)
    {
        _paths = paths;
        _nodes = nodes;
    }

    /// <summary>Whether any node will do, because none has the data yet.</summary>
    public bool IsOpen => _homes.Count == 0;

    /// <summary>Null if the service has no such mount, or its statement asks for a node for each instance.</summary>
    public static HomeNodes? Of(
        ServiceInput input,
        NodeTable nodes,
        SetEvaluator sets,
        Func<string, IEnumerable<int>> nodesOf
    )
    {
        if (input is not { SharedPaths: { } paths, Service: { On: null, Apart.Count: 0 } service })
            return null;

        var homes = new HomeNodes(paths, nodes);
        // A node that is away still counts, so the instance waits for it.
        foreach (
            var (node, rule) in paths.Homes.Where(it =>
                !nodes.Has(it.Node) || Meets(service, nodes.IndexOf(it.Node), sets)
            )
        )
        {
            homes._homes.Add(node);
            homes._rule = nodes.Has(node) ? rule : $"{rule}, which is away";
        }

        // Nothing has run on the path yet, so the plans of this moment decide.
        var planned = input.Present.Select(slot => nodes.IndexOf(slot.Node)).Concat(paths.Users.SelectMany(nodesOf));
        var willing = planned.Where(node =>
            Meets(service, node, sets) && input.Refusals.All(it => it.Node != nodes[node].Id)
        );
        foreach (var node in willing.Take(1))
            homes.Settle(node);
        return homes;
    }

    /// <summary>Makes a node the home, unless there is one.</summary>
    public void Settle(int node)
    {
        if (!IsOpen)
            return;
        _homes.Add(_nodes[node].Id);
        _rule = $"the mount {_paths.Path} is in use on {_nodes[node].Name}";
    }

    /// <summary>Why a node gets no new instance; null if it may.</summary>
    public string? FindBar(int node) => IsOpen || _homes.Contains(_nodes[node].Id) ? null : _rule;

    // A statement whose 'where' excludes a node means the path of another node.
    private static bool Meets(Service service, int node, SetEvaluator sets) =>
        service.Where.All(set => sets.Evaluate(set)[node]);
}
