using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Events;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Holds;

/// <summary>Finds the node that has taken the place of a gone one: a machine that was wiped returns under its name with a new id.</summary>
/// <param name="hadNamesake">Whether a node was ever connected beside another of its name. Such a node replaces none.</param>
internal sealed class Successors(IReadOnlyDictionary<NodeId, NodeRecord> nodes, Func<NodeId, bool> hadNamesake)
{
    private ILookup<string, NodeRecord> ByName =>
        field ??= nodes.Values.Where(node => node.AwaySince is null).ToLookup(node => node.Inventory.Name);

    public static bool HadNamesake(IntentSnapshot intent, NodeId node) =>
        intent.Nodes.GetValueOrDefault(node) is { HadNamesake: true };

    /// <summary>Null if the node is connected, or no other has taken its name.</summary>
    public NodeRecord? Find(NodeId node, string name) =>
        nodes.GetValueOrDefault(node) is { AwaySince: null }
            ? null
            : ByName[name].FirstOrDefault(other => !hadNamesake(other.Id));

    /// <summary>The connected nodes that share a name with another connected one.</summary>
    public IEnumerable<NodeId> ListNamesakes()
    {
        // In a large flock two nodes may not know of each other, and then neither reports a suffix.
        var equal = ByName.Where(group => group.Skip(1).Any()).SelectMany(group => group);
        var renamed = ByName
            .SelectMany(group => group)
            .ToLookup(node => NameTaken.StemOf(node.Inventory.Name, node.Id));
        var pairs = ByName
            .Where(group => renamed.Contains(NameTaken.StemOf(group.Key)))
            .SelectMany(group => group.Concat(renamed[NameTaken.StemOf(group.Key)]));
        return equal.Concat(pairs).Select(node => node.Id);
    }
}
