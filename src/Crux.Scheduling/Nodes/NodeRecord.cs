using Crux.Khan.Planning;

namespace Crux.Scheduling.Nodes;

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

    /// <summary>The traffic of the assignments that are not active, by id.</summary>
    public Dictionary<string, Traffic> Traffic { get; } = [];

    /// <summary>What its last share asked for.</summary>
    public Duties? SentDuties { get; set; }

    public IEnumerable<PlacedInstance> Instances => Assigned.Select(it =>
        new PlacedInstance(id, it.Value, StateOf(it.Key), Assignments.StageOf(Traffic.GetValueOrDefault(it.Key)), AwaySince is null ? Reported.GetValueOrDefault(it.Key) : null));

    /// <summary>The instances of lists that are no longer assigned, and that the dean has not reported as stopped.</summary>
    public IEnumerable<InstanceReport> Leaving => Report.Instances.Where(it => it is { Local: false, Refusal: "" } && !Assigned.ContainsKey(it.Status.Id) && InstanceStates.Of(it) != InstanceStates.Stopped);

    /// <summary>Since when its dean is not connected; null while it is.</summary>
    public Instant? AwaySince { get; set; }

    /// <summary>Whether its dean has yet to be sent the present share.</summary>
    public bool IsShareDue { get; set; }

    /// <summary>Returns whether the report says anything new.</summary>
    public bool Take(DeanReport report)
    {
        if (report.SaysTheSameAs(Report))
            return false;
        Report = report;
        Reported = report.Instances.DistinctBy(instance => instance.Status.Id).ToDictionary(instance => instance.Status.Id);
        Origins = Reported.ToDictionary(it => it.Key, it => it.Value.Assignment ?? Origins.GetValueOrDefault(it.Key));
        return true;
    }

    public void Assign(Assignment assignment, Traffic? traffic)
    {
        IsShareDue |= Assigned.TryAdd(assignment.Id, assignment);
        SetTraffic(assignment, traffic);
    }

    public void Unassign(Assignment assignment)
    {
        IsShareDue |= Assigned.Remove(assignment.Id);
        Traffic.Remove(assignment.Id);
    }

    public void SetTraffic(Assignment assignment, Traffic? traffic)
    {
        if (traffic is null or { Stage: 0 })
            Traffic.Remove(assignment.Id);
        else
            Traffic[assignment.Id] = traffic;
    }

    public string StateOf(string instanceId) => AwaySince is null ? InstanceStates.Of(Reported.GetValueOrDefault(instanceId)) : InstanceStates.Unknown;

    /// <param name="assigned">An operator's attributes, which override the node's own.</param>
    public PlanNode ForPlanner(bool isDraining, IReadOnlyDictionary<string, string> assigned) =>
        new(id, Inventory.Name, Inventory.Rack, Inventory.CpuMillis, Inventory.MemoryBytes, assigned.Count == 0 ? Inventory.Attributes : assigned.UnionBy(Inventory.Attributes, it => it.Key).ToDictionary())
        { IsDraining = isDraining };
}
