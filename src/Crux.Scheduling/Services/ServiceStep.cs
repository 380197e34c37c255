using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Machines.Registry;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Services;

/// <summary>What one step of proctor decides for one service or job.</summary>
internal abstract class ServiceStep
{
    public ListedService Service => Facts.Service;

    public ServicePlan Plan => Facts.Plan;

    public List<(Slot Slot, ListedService Version, TrafficStage Stage)> Starts { get; } = [];

    public List<PlacedInstance> Stops { get; } = [];

    /// <summary>Those of <see cref="Stops"/> that have failed through no fault of their own, and get another start.</summary>
    public List<PlacedInstance> Retried { get; } = [];

    public List<(PlacedInstance Instance, TrafficStage Stage)> Stages { get; } = [];

    /// <summary>The ids of the instances that stay only until they are replaced.</summary>
    public HashSet<string> Outdated { get; } = [];

    /// <summary>By id, the instances that stay although the plan has no place for them, each with the rule against it.</summary>
    public SortedDictionary<string, string> OutOfPlace { get; } = new(StringComparer.Ordinal);

    /// <summary>The nodes that must confirm that they can start the service, before an instance stops.</summary>
    public SortedSet<NodeId> Prepares { get; } = [];

    /// <summary>Instances that match the plan and are ready.</summary>
    public int Ready { get; protected set; }

    /// <summary>Why a planned instance is not started yet; empty if all are.</summary>
    public string WaitsFor { get; protected set; } = "";

    /// <summary>Whether an instance on a draining node waits for the node's other instances to exit.</summary>
    public bool StopsLast { get; protected set; }

    protected abstract ServiceFacts Facts { get; }
}
