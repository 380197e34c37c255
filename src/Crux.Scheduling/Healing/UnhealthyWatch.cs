using Crux.Khan.Model;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Healing;

/// <summary>Carries out one service's <c>restart unhealthy</c>.</summary>
/// <param name="ofFlock">The limit that all services share.</param>
internal sealed class UnhealthyWatch(RestartLimit ofFlock)
{
    /// <summary>In each period at most a tenth of a service's instances are restarted, and at least one.</summary>
    private const int InstancesPerRestart = 10;

    /// <summary>The same for the flock, by its nodes.</summary>
    private const int NodesPerRestart = 10,
        LeastOfFlock = 3;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30),
        FlockPeriod = TimeSpan.FromSeconds(10);

    /// <summary>How long <c>crux why</c> tells of a restart.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    private const int MaxNotes = 5;

    private readonly RestartLimit _limit = new();
    private Dictionary<string, (string State, Instant Since)> _sick = [];
    private HashSet<string> _restarting = [];
    private Order? _last;

    public bool IsEmpty => _sick.Count == 0 && _last is null;

    public static bool IsSick(PlacedInstance instance) =>
        instance.State is InstanceStates.Unhealthy or InstanceStates.Starting;

    /// <summary>Adds the instances to restart to <paramref name="health"/>.</summary>
    /// <param name="mayAct">False during a hold or an update. The time counts all the same.</param>
    public ServiceHealth Look(
        Service service,
        IReadOnlyList<PlacedInstance> instances,
        bool mayAct,
        NodeBook book,
        RefusalBook refusals,
        ServiceHealth health,
        Instant now
    )
    {
        var sick = instances.Where(IsSick).ToList();
        _sick = sick.ToDictionary(it => it.Assignment.Id, it => Follow(it, now));
        _restarting = mayAct ? [.. _restarting.Where(_sick.ContainsKey)] : [];
        _last = _last is null ? null : FollowOrder(_last, instances, now);

        var due = Instant.Min(health.Due, _last?.Until ?? Instant.Never);
        var waiting = 0;
        foreach (
            var instance in sick.Where(it => mayAct && !_restarting.Contains(it.Assignment.Id))
                .OrderBy(it => DueOf(it, service))
        )
        {
            var ofService = _limit.NextAt(Math.Max(1, instances.Count / InstancesPerRestart), now);
            var allowedAt = Instant.Max(
                ofService,
                ofFlock.NextAt(Math.Max(LeastOfFlock, book.Nodes.Count / NodesPerRestart), now)
            );
            var restartAt = Instant.Max(DueOf(instance, service), allowedAt);
            if (restartAt <= now)
            {
                Restart(instance, now);
                continue;
            }
            due = Instant.Min(
                due,
                Instant.Min(restartAt, DueOf(instance, service) > now ? DueOf(instance, service) : Instant.Never)
            );
            waiting += DueOf(instance, service) <= now ? 1 : 0;
        }

        List<string> notes = [.. health.Notes];
        var ordered = sick.Where(it => _restarting.Contains(it.Assignment.Id));
        notes.AddRange(ordered.Take(MaxNotes).Select(it => DescribeWait(it, book, refusals)));
        if (_last is { } last && !_restarting.Contains(last.Id))
            notes.Add(
                $"The scheduler has {(last.IsReplaced ? "restarted" : "stopped")} {service.Name}.{last.Index}, because {last.Cause}."
            );
        if (waiting > 0)
            notes.Add(
                $"Restarts of unhealthy instances are held to a rate, and {waiting} of {service.Name} must wait."
            );
        return health with { Restarting = _restarting.ToHashSet(), Notes = notes, Due = due };
    }

    private static string CauseOf(PlacedInstance instance) =>
        $"it stayed {instance.State}: {instance.Report!.Status.Reason}".TrimEnd('.', ' ', ':');

    private static string DescribeWait(PlacedInstance instance, NodeBook book, RefusalBook refusals)
    {
        var (service, node) = (instance.Assignment.Service, book.Nodes[instance.Node].Inventory.Name);
        var obstacle = refusals.Recent(service).FirstOrDefault(it => it.Node == instance.Node).Reason is { } refusal
            ? $"{node} refuses a new one: {refusal.TrimEnd('.')}"
            : "a node has yet to confirm that it can start a new one";
        return $"{service}.{instance.Assignment.Index} is due for a restart, because {CauseOf(instance)}. It still runs, because {obstacle}.";
    }

    // An order is no restart yet: the instance stays until a node can start the next one, and may recover meanwhile.
    private Order? FollowOrder(Order order, IReadOnlyList<PlacedInstance> instances, Instant now)
    {
        if (_restarting.Contains(order.Id))
            return order with { Until = now + Memory };
        if (now >= order.Until || instances.Any(it => it.Assignment.Id == order.Id))
            return null;
        var isReplaced = instances.Any(it => it.Assignment.Index == order.Index && it.Report is { Started: true });
        return order with { IsReplaced = order.IsReplaced || isReplaced };
    }

    // Each new process has its own time to start.
    private (string, Instant) Follow(PlacedInstance instance, Instant now)
    {
        var state = $"{instance.State} {instance.Report!.Status.Restarts}";
        return _sick.TryGetValue(instance.Assignment.Id, out var known) && known.State == state ? known : (state, now);
    }

    // One that has never passed its check may be slow to start, so it gets as long as an update would give it.
    private Instant DueOf(PlacedInstance instance, Service service) =>
        _sick[instance.Assignment.Id].Since
        + service.Program.RestartUnhealthyAfter
        + (instance.State == InstanceStates.Starting ? service.Program.Update.Deadline : TimeSpan.Zero);

    private void Restart(PlacedInstance instance, Instant now)
    {
        _restarting.Add(instance.Assignment.Id);
        _limit.Note(Period, now);
        ofFlock.Note(FlockPeriod, now);
        _last = new Order(instance.Assignment.Id, instance.Assignment.Index, CauseOf(instance), now + Memory);
    }

    private sealed record Order(string Id, int Index, string Cause, Instant Until, bool IsReplaced = false);
}
