using Crux.Khan.Model;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Decides whether a service still waits for those that it comes <c>after</c>.</summary>
internal sealed class StartOrder(Func<string, ServiceOutcome?> outcomeOf)
{
    /// <summary>The next value of <see cref="ServiceOutcome.AwaitedSince"/>.</summary>
    public static Instant? AwaitedSince(
        ServiceOutcome? before,
        IReadOnlyList<PlacedInstance> instances,
        int readyIndexes,
        Instant now
    )
    {
        // A database that restarts gets the whole time again. One that keeps crashing from node to node does not.
        var beginsAnew = instances.Count == 0 || readyIndexes < before?.ReadyIndexes;
        if (!beginsAnew && before?.AwaitedSince is { } since)
            return since;
        return instances.Any(instance => instance.Report is { Started: true }) ? now : null;
    }

    /// <summary>The condition that does not hold, in words; null if all do.</summary>
    public string? FindUnmet(Service service, Situation situation) =>
        service
            .After.Where(it => situation.Now < EndOfWait(it))
            .Select(it => FindUnmet(it, situation))
            .FirstOrDefault(words => words is not null);

    /// <summary>When a wait next ends only because time has passed.</summary>
    public Instant NextEnd(Service? service, Instant now) =>
        (service?.After ?? []).Select(EndOfWait).Where(end => end > now).Aggregate(Instant.Never, Instant.Min);

    // The other service's check may need this one, as with the members of a cluster.
    private Instant EndOfWait(Prerequisite prerequisite) =>
        outcomeOf(prerequisite.Service)?.AwaitedSince + prerequisite.Limit ?? Instant.Never;

    private string? FindUnmet(Prerequisite prerequisite, Situation situation)
    {
        var name = prerequisite.Service;
        if (situation.Catalog.Services.GetValueOrDefault(name)?.Requested is { IsJob: true } job)
            return JobCalendar.IsDone(job, situation.Intent) ? null : $"the job {name} to succeed";
        var other = outcomeOf(name);
        var needed = prerequisite.Needed(other?.Plan?.Wanted ?? 0);
        if (other?.ReadyIndexes >= needed)
            return null;
        return $"{needed} of {name} to serve ({(other?.Plan is null ? "no list runs it" : $"{other.ReadyIndexes} so far")})";
    }
}
