using Crux.Contracts.Instances;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Volumes;

/// <summary>Finds the node that has the files of a new service's mounts. Several nodes may have the path, and only one the data.</summary>
public sealed class MountSurvey
{
    private MountSurvey(List<string> paths, List<NodeRecord> nodes)
    {
        Paths = paths;
        Nodes = nodes;
    }

    public IReadOnlyList<string> Paths { get; }

    /// <summary>Those that are asked.</summary>
    public IReadOnlyList<NodeRecord> Nodes { get; }

    /// <summary>Whether an instance is about to start. Nobody is asked before, so that the answers are fresh.</summary>
    public bool IsNeeded { get; private set; }

    /// <summary>The nodes on which most of the paths hold files, each with the reason; none if all are empty.</summary>
    public IEnumerable<(NodeId Node, string Rule)> Homes
    {
        get
        {
            var most = Nodes.Max(node => FilledOn(node).Count);
            return Nodes
                .Where(node => most > 0 && FilledOn(node).Count == most)
                .Select(node => (node.Id, $"{FilledOn(node)[0]} has its files on {node.Inventory.Name}"));
        }
    }

    /// <summary>Null if there is no choice between nodes.</summary>
    public static MountSurvey? Of(List<string> paths, NodeBook book)
    {
        var nodes = book
            .Nodes.Values.Where(node =>
                node.AwaySince is null
                && paths.TrueForAll(path => NodeNeeds.CanInspect(node.Inventory.Attributes, path))
            )
            .ToList();
        return paths.Count > 0 && nodes.Count > 1 ? new(paths, nodes) : null;
    }

    /// <summary>Asks the nodes. Returns what the instance waits for; null once all have answered.</summary>
    public string? Demand()
    {
        IsNeeded = true;
        var silent = Nodes.FirstOrDefault(node => !Paths.All(node.Report.Surveyed.ContainsKey));
        return silent is null ? null : $"{silent.Inventory.Name} to say whether it has files in {Paths[0]}";
    }

    private List<string> FilledOn(NodeRecord node) =>
        [.. Paths.Where(path => node.Report.Surveyed.GetValueOrDefault(path))];
}
