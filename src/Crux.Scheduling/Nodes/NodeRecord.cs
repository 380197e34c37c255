using System.Collections.Immutable;
using Crux.Intent;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Nodes;

/// <summary>What proctor knows of one node: what it should run, and what its dean last reported. Immutable.</summary>
public sealed record NodeRecord(NodeId Id, DeanReport Report)
{
    public NodeInventory Inventory => Report.Inventory;

    public DiskSpace Disk => new(Inventory.DiskBytes, Inventory.DiskFreeBytes);

    /// <summary>By id.</summary>
    public ImmutableSortedDictionary<string, InstanceRecord> Instances { get; init; } = Maps.ByName<InstanceRecord>();

    /// <summary>Since when its dean is not connected; null while it is.</summary>
    public Instant? AwaySince { get; init; }

    /// <summary>The node's share.</summary>
    public IEnumerable<InstanceRecord> Assigned => Instances.Values.Where(instance => instance.Assignment is not null);

    /// <summary>See <see cref="ExpectedNode.Needed"/>.</summary>
    public bool IsNeeded => Report.Instances.Any(it => it.Assignment is { Exclusive: true } or { AwaitsNode: true });

    /// <summary>The services of which it has an instance.</summary>
    public IEnumerable<string> Services =>
        Instances.Values.Select(instance => instance.Service).Where(name => name.Length > 0).Distinct();

    /// <param name="assigned">An operator's attributes, which override the node's own.</param>
    public PlanNode ForPlanner(bool isDraining, IReadOnlyDictionary<string, string> assigned)
    {
        IReadOnlyDictionary<string, string> attributes =
            assigned.Count == 0
                ? Inventory.Attributes
                : assigned.UnionBy(Inventory.Attributes, it => it.Key).ToDictionary();
        return new(Id, Inventory.Name, Inventory.Rack, Inventory.CpuMillis, Inventory.MemoryBytes, attributes)
        {
            IsDraining = isDraining,
            Disk = Disk,
            MaxInstances = Assignments.MaxPerNode,
        };
    }
}
