using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Proctor;

/// <summary>Decides whether a service still waits for those that it comes <c>after</c>.</summary>
internal sealed class StartOrder(Func<string, ServiceOutcome?> outcomeOf)
{
    /// <summary>How often a service looks at the changes that it waits for, some of which end with time.</summary>
    public static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The next value of <see cref="RolloutRecord.Served"/>.</summary>
    public static int Served(ServiceFacts facts)
    {
        if (facts.Plan.Service.After.Count == 0)
            return 0;
        var ready = facts.Instances.Where(it => it.IsReady).Select(it => it.Assignment.Index + 1);
        return Math.Min(facts.Plan.Wanted, ready.Append(facts.Versions.Record?.Served ?? 0).Max());
    }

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

    /// <param name="versions">It has an effective version.</param>
    public OrderFacts Judge(ServiceVersions versions, Service service, Situation situation)
    {
        if (service.After.Count == 0)
            return OrderFacts.Free;
        var open = service.After.Where(it => situation.Now < EndOfWait(it)).ToList();
        var ofMain = FindUnmet(open.Where(it => it.Service == service.Program.Beside), situation);
        // The way back is open, whatever has become of the job or the service that the new version needed.
        if (versions.Record?.Current.Phase == RolloutPhase.Reverting)
            return new() { UnmetOfMain = ofMain };

        var order = FindChange(versions, situation) is { } beganUnixMs
            ? new ChangeOrder(outcomeOf, situation).Judge(service, beganUnixMs)
            : OrderFacts.Free;
        if (order.Unmet is null && FindUnmet(open, situation) is { } unmet)
            order = order with { Unmet = unmet, Wait = OrderWait.Serving };
        return order with { UnmetOfMain = ofMain };
    }

    /// <summary>When a wait next ends only because time has passed.</summary>
    public Instant NextEnd(Service? service, Instant now) =>
        (service?.After ?? []).Select(EndOfWait).Where(end => end > now).Aggregate(Instant.Never, Instant.Min);

    // When the first start, the rollout or the run began that is under way. Scaling and scheduled runs are no change.
    private static long? FindChange(ServiceVersions versions, Situation situation)
    {
        if (versions.Effective is { IsJob: true } job)
        {
            var run = JobCalendar.CurrentOf(situation.Intent.Jobs.GetValueOrDefault(job.Name));
            return job.Statement.Schedule is null ? run?.StartedUnixMs : null;
        }
        return versions.Record is not { } record ? situation.NowUnixMs
            : record.IsUnderWay ? record.Current.StartedUnixMs
            : null;
    }

    // The other service's check may need this one, as with the members of a cluster.
    private Instant EndOfWait(Prerequisite prerequisite) =>
        outcomeOf(prerequisite.Service)?.AwaitedSince + prerequisite.Limit ?? Instant.Never;

    private string? FindUnmet(IEnumerable<Prerequisite> prerequisites, Situation situation) =>
        prerequisites.Select(it => FindUnmet(it, situation)).FirstOrDefault(words => words is not null);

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
