using Crux.Contracts.Instances;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Replication;

namespace Crux.Scheduling.Pairs;

/// <summary>Finds the node for a folder's second copy. The folders of a group get the same answer.</summary>
internal sealed class SecondaryChoice(string owner, Situation situation, PairUsers users)
{
    /// <summary>Follows a node's name.</summary>
    public const string Inability = $"can't keep a copy, which needs {PlanNode.ReplicaTools}";

    /// <summary>So many of the best nodes are asked whether the services would fit there now.</summary>
    private const int MaxTrials = 8;

    public static bool CanReplicate(NodeRecord node) => node.Inventory.Attributes.ContainsKey(NodeNeeds.Replicas);

    /// <summary>Null with a phrase that says why, if there is none.</summary>
    /// <param name="lost">The node whose copy is being replaced.</param>
    public NodeId? Choose(NodeId primary, NodeId? lost, long sizeBytes, out string shortage)
    {
        var findRule = users.ReadRules();
        var judged = situation
            .Book.Nodes.Values.Where(node => node.Id != primary && node.Id != lost)
            .ToLookup(node => FindBar(node) ?? findRule(node.Id));
        var rack = situation.Book.Nodes[primary].Inventory.Rack;
        var others = users.Folders.Where(folder => folder.Owner != owner).Select(folder => folder.Set).ToList();
        var own = users.Folders.Select(folder => folder.Owner).ToHashSet();
        var best = judged[null]
            .OrderByDescending(node => others.Exists(set => Involves(set, node.Id)))
            // Volumes may have a disk of their own, so too little room only makes a node the last resort.
            .ThenBy(node => node.Disk.IsLow || node.Disk.FreeBytes < sizeBytes)
            .ThenBy(node => node.Inventory.Rack == rack)
            .ThenBy(node => node.Report.Replicas.Count(copy => !own.Contains(copy.Owner)))
            .ThenBy(node => Assignments.HashOf($"{node.Id} {users.Key}"))
            .Take(MaxTrials)
            .ToList();
        var reasons = judged.Where(it => it.Key is not null).Select(it => $"{it.First().Inventory.Name}: {it.Key}");
        shortage =
            $"no other node can take a copy{string.Concat(reasons.Take(3).Select(it => $"; {it.TrimEnd('.')}"))}";
        if (best is not [var first, ..])
            return null;
        if (others.Exists(set => Involves(set, first.Id)))
            return first.Id;

        // Room changes, and a rack does not.
        var alike = best.Where(node => (node.Inventory.Rack == rack) == (first.Inventory.Rack == rack));
        return (alike.FirstOrDefault(node => users.FindMisfit(node.Id) is null) ?? first).Id;
    }

    private static bool Involves(Intent.ReplicaSet set, NodeId node) =>
        set.Names(node) || ReplicaSets.NodeOf(set.WantedSecondary?.NodeId) == node;

    private string? FindBar(NodeRecord node) =>
        node.AwaySince is not null ? "it is away"
        : !CanReplicate(node) ? $"it {Inability}"
        : node.Disk.IsFull ? "its disk is full"
        : situation.Intent.Drains.ContainsKey(node.Id) ? "it is draining"
        : node.Report.Volumes.Any(it => VolumeId.TryParse(it.Id, out var id) && id.Owner == owner)
            ? "it has an old copy (see 'crux volume ls')"
        : null;
}
