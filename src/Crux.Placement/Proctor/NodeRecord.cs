using Crux.Khan.Planning;

namespace Crux.Placement.Proctor;

/// <summary>What proctor knows of one node: what it should run, and what its dean last reported.</summary>
internal sealed class NodeRecord(NodeId id)
{
    public NodeId Id => id;

    public DeanReport Report { get; private set; } = new();

    public NodeInventory Inventory => Report.Inventory;

    /// <summary>The reported instances by id.</summary>
    public Dictionary<string, InstanceReport> Reported { get; private set; } = [];

    /// <summary>The assignment of each reported instance. A dean no longer tells it once the instance is being stopped.</summary>
    public Dictionary<string, Assignment?> Origins { get; private set; } = [];

    /// <summary>The assignments that may have a process, those that are being stopped included.</summary>
    public IEnumerable<Assignment> Live => Origins.Where(it => StateOf(it.Key) != InstanceStates.Stopped).Select(it => it.Value).OfType<Assignment>().Concat(Assigned.Values);

    /// <summary>The node's share, by id.</summary>
    public SortedDictionary<string, Assignment> Assigned { get; } = new(StringComparer.Ordinal);

    /// <summary>Since when its dean is not connected; null while it is.</summary>
    public Instant? AwaySince { get; set; }

    /// <summary>Whether its dean has yet to be sent the present share.</summary>
    public bool IsShareDue { get; set; }

    /// <summary>Returns whether the report says anything new.</summary>
    public bool Take(DeanReport report)
    {
        if (Equals(report.Inventory, Report.Inventory) && report.Instances.Equals(Report.Instances))
            return false;
        Report = report;
        Reported = report.Instances.DistinctBy(instance => instance.Status.Id).ToDictionary(instance => instance.Status.Id);
        Origins = Reported.ToDictionary(it => it.Key, it => it.Value.Assignment ?? Origins.GetValueOrDefault(it.Key));
        return true;
    }

    public void Assign(Assignment assignment) => IsShareDue |= Assigned.TryAdd(assignment.Id, assignment);

    public void Unassign(Assignment assignment) => IsShareDue |= Assigned.Remove(assignment.Id);

    public string StateOf(string instanceId) => AwaySince is null ? InstanceStates.Of(Reported.GetValueOrDefault(instanceId)) : InstanceStates.Unknown;

    public PlanNode ForPlanner(bool isDraining) =>
        new(id, Inventory.Name, Inventory.Rack, Inventory.CpuMillis, Inventory.MemoryBytes, Inventory.Attributes) { IsDraining = isDraining };
}
