using Crux.Khan.Planning;
using Crux.Placement.Lists;

namespace Crux.Placement.Proctor;

/// <summary>
/// Decides the next starts and stops that bring one service closer to its plan. A serving instance is stopped only after its replacement serves,
/// unless the two can't run together, and at most a quarter of the instances are being replaced at a time.
/// </summary>
/// <param name="restart">The revision of the service's last restart.</param>
internal sealed class Reconciler(ListedService service, ServicePlan plan, long restart)
{
    private const int ReplacedFraction = 4;

    private readonly List<(Slot Slot, List<PlacedInstance> Old)> _missing = [];
    private int _unavailable;

    public ListedService Service => service;

    public ServicePlan Plan => plan;

    public List<Slot> Starts { get; } = [];

    public List<PlacedInstance> Stops { get; } = [];

    /// <summary>The ids of the instances that stay only until they are replaced.</summary>
    public HashSet<string> Outdated { get; } = [];

    /// <summary>Instances that match the plan and are ready.</summary>
    public int Ready { get; private set; }

    /// <summary>Why a planned instance is not started yet; empty if all are.</summary>
    public string WaitsFor { get; private set; } = "";

    /// <param name="instances">The service's assignments, the newest first.</param>
    /// <param name="live">Its assignments that may have a process, those that are being stopped included.</param>
    /// <param name="unmet">The <c>after</c> condition that does not hold, in words; null if all do.</param>
    /// <param name="refusals">The nodes that are not to be asked again yet, with their reasons.</param>
    public void Run(IEnumerable<PlacedInstance> instances, IEnumerable<Assignment> live, string? unmet, Dictionary<NodeId, string> refusals, Func<NodeId, bool> isDraining)
    {
        // An instance that was refused and has no other node is as unavailable as one that is starting.
        _unavailable = Math.Min(plan.Unplaced, refusals.Count);
        // The lease separates only instances that are both exclusive.
        var changesExclusive = live.Any(assignment => assignment.Exclusive != plan.Service.Program.IsExclusive);
        var byIndex = instances.GroupBy(instance => instance.Assignment.Index).ToDictionary(group => group.Key, group => group.ToList());
        foreach (var slot in plan.Slots)
            Compare(slot, byIndex.Remove(slot.Index, out var present) ? present : []);
        foreach (var (slot, old) in _missing.OrderBy(it => it.Old.Exists(instance => instance.IsServing)))
        {
            var obstacle = unmet ?? (refusals.TryGetValue(slot.Node, out var reason) ? $"a node that refused it: {reason}" : null);
            if (obstacle is null && changesExclusive)
            {
                WaitsFor = "its old instances to exit";
                Retire(old, _ => false);
            }
            else
            {
                Fill(slot, old, obstacle);
            }
        }
        foreach (var (index, surplus) in byIndex.OrderBy(pair => pair.Key))
        {
            // An instance whose replacement has no node keeps serving.
            var isCounted = plan.Service.On is null;
            var kept = plan.Unplaced > 0 && (!isCounted || index < plan.Wanted)
                ? surplus.Find(instance => instance.Assignment.Digest != service.Digest || (isCounted && isDraining(instance.Node)))
                : null;
            Retire(surplus, instance => instance == kept);
        }
    }

    private void Compare(Slot slot, List<PlacedInstance> present)
    {
        var current = present.Find(instance => instance.Node == slot.Node && instance.Assignment.Digest == service.Digest && instance.Assignment.Restart >= restart);
        if (current is null)
        {
            _missing.Add((slot, present));
            return;
        }
        if (current.IsReady)
            Ready++;
        else
            _unavailable++;
        Retire(present.Where(instance => instance != current), instance => !current.IsReady && CanOverlap(instance, slot));
    }

    private void Fill(Slot slot, List<PlacedInstance> old, string? obstacle)
    {
        if (old.Exists(instance => instance.IsServing) && _unavailable >= Math.Max(1, plan.Wanted / ReplacedFraction))
            obstacle ??= "its other instances to serve, before more are replaced";
        if (obstacle is null)
        {
            Starts.Add(slot);
            _unavailable++;
        }
        else
        {
            WaitsFor = obstacle;
        }
        Retire(old, instance => obstacle is not null || CanOverlap(instance, slot));
    }

    private bool CanOverlap(PlacedInstance old, Slot replacement) => old.IsServing && !old.Assignment.Exclusive && !plan.Service.Program.IsExclusive
        && !(old.Node == replacement.Node && plan.Service.Program.FixedPorts.Any(old.Assignment.FixedPorts.Contains));

    private void Retire(IEnumerable<PlacedInstance> instances, Func<PlacedInstance, bool> stays)
    {
        foreach (var instance in instances)
        {
            if (stays(instance))
                Outdated.Add(instance.Assignment.Id);
            else
                Stops.Add(instance);
        }
    }
}
