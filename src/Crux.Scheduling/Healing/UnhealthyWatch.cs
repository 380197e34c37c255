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
    private const int NodesPerRestart = 10, LeastOfFlock = 3;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30), FlockPeriod = TimeSpan.FromSeconds(10);

    /// <summary>How long <c>crux why</c> tells of a restart.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    private readonly RestartLimit _limit = new();
    private Dictionary<string, (string State, Instant Since)> _sick = [];
    private HashSet<string> _restarting = [];
    private (string Text, Instant Until)? _last;

    public bool IsEmpty => _sick.Count == 0 && _last is null;

    public static bool IsSick(PlacedInstance instance) => instance.State is InstanceStates.Unhealthy or InstanceStates.Starting;

    /// <summary>Adds the instances to restart to <paramref name="health"/>.</summary>
    /// <param name="mayAct">False during a hold or an update. The time counts all the same.</param>
    public ServiceHealth Look(Service service, IReadOnlyList<PlacedInstance> instances, bool mayAct, int nodes, ServiceHealth health, Instant now)
    {
        var sick = instances.Where(IsSick).ToList();
        _sick = sick.ToDictionary(it => it.Assignment.Id, it => Follow(it, now));
        _restarting = mayAct ? [.. _restarting.Where(_sick.ContainsKey)] : [];
        _last = now < _last?.Until ? _last : null;

        var due = Instant.Min(health.Due, _last?.Until ?? Instant.Never);
        var waiting = 0;
        foreach (var instance in sick.Where(it => mayAct && !_restarting.Contains(it.Assignment.Id)).OrderBy(it => DueOf(it, service)))
        {
            var ofService = _limit.NextAt(Math.Max(1, instances.Count / InstancesPerRestart), now);
            var allowedAt = Instant.Max(ofService, ofFlock.NextAt(Math.Max(LeastOfFlock, nodes / NodesPerRestart), now));
            var restartAt = Instant.Max(DueOf(instance, service), allowedAt);
            if (restartAt <= now)
            {
                Restart(service, instance, now);
                continue;
            }
            due = Instant.Min(due, Instant.Min(restartAt, DueOf(instance, service) > now ? DueOf(instance, service) : Instant.Never));
            waiting += DueOf(instance, service) <= now ? 1 : 0;
        }

        List<string> notes = [.. health.Notes];
        if (_last is { } last)
            notes.Add(last.Text);
        if (waiting > 0)
            notes.Add($"Restarts of unhealthy instances are held to a rate, and {waiting} of {service.Name} must wait.");
        return health with { Restarting = _restarting.ToHashSet(), Notes = notes, Due = due };
    }

    // Each new process has its own time to start.
    private (string, Instant) Follow(PlacedInstance instance, Instant now)
    {
        var state = $"{instance.State} {instance.Report!.Status.Restarts}";
        return _sick.TryGetValue(instance.Assignment.Id, out var known) && known.State == state ? known : (state, now);
    }

    // One that has never passed its check may be slow to start, so it gets as long as an update would give it.
    private Instant DueOf(PlacedInstance instance, Service service) => _sick[instance.Assignment.Id].Since
        + service.Program.RestartUnhealthyAfter + (instance.State == InstanceStates.Starting ? service.Program.Update.Deadline : TimeSpan.Zero);

    private void Restart(Service service, PlacedInstance instance, Instant now)
    {
        _restarting.Add(instance.Assignment.Id);
        _limit.Note(Period, now);
        ofFlock.Note(FlockPeriod, now);
        var reason = instance.Report!.Status.Reason.TrimEnd('.');
        _last = (
            $"Proctor has restarted {service.Name}.{instance.Assignment.Index}, because it stayed {instance.State}: {reason}.", now + Memory);
    }
}
