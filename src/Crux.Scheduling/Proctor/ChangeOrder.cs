using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Proctor;

/// <summary>Decides whether a service's change waits for the change of a dependency, direct or not.</summary>
/// <remarks>
/// A wait follows from group info, so a new proctor finds the same, and the order in which services are stepped does not matter.
/// Only the early end of a wait follows from another service's last step.
/// </remarks>
internal sealed class ChangeOrder(Func<string, ServiceOutcome?> outcomeOf, Situation situation)
{
    /// <summary>An interruption that has lasted longer is a state of the flock, and excuses no error any more.</summary>
    private static readonly TimeSpan MaxInterruption = UpdatePolicy.DefaultDeadline;

    /// <param name="beganUnixMs">When the service's own change began.</param>
    public OrderFacts Judge(Service service, long beganUnixMs)
    {
        // A sidecar is replaced with its main instance, whose check may need it.
        var awaited = Walk(service, it => it.Service != service.Program.Beside && !HasWaitedOut(it));
        // What needs an operator is told first.
        var (wait, unmet) = awaited
            .Select(it => it.Requested.IsJob ? OfJob(it.Requested) : OfService(it, service.Name, beganUnixMs))
            .DefaultIfEmpty()
            .MaxBy(it => it.Wait);
        var outcomes = Walk(service, _ => true).Select(it => outcomeOf(it.Name)).Where(it => it?.Job is null).ToList();
        return new()
        {
            Unmet = unmet,
            Wait = wait,
            IsInterrupted = outcomes.Exists(it => situation.Now < it?.Availability.InterruptedSince + MaxInterruption),
            IsShort = outcomes.Exists(it => it?.ReadyIndexes < it?.Plan?.Slots.Count),
        };
    }

    // The services that it comes after, the nearest first.
    private IEnumerable<ServiceVersions> Walk(Service service, Func<Prerequisite, bool> counts)
    {
        HashSet<string> seen = [service.Name];
        var open = new Queue<Prerequisite>(service.After);
        var found = new HashSet<string>();
        while (open.TryDequeue(out var next))
        {
            if (situation.Catalog.Services.GetValueOrDefault(next.Service) is not { Effective: not null } other)
                continue;
            if (other.Name != service.Name && counts(next) && found.Add(other.Name))
                yield return other;
            foreach (var further in seen.Add(other.Name) ? other.Requested.Statement.After : [])
                open.Enqueue(further);
        }
    }

    // With 'at most', the check of the other service's new version may need this change in order to pass.
    private bool HasWaitedOut(Prerequisite prerequisite) =>
        situation.Now >= outcomeOf(prerequisite.Service)?.Availability.StartingSince + prerequisite.Limit;

    private (OrderWait Wait, string? Unmet) OfJob(ListedService job)
    {
        if (job.Statement.Schedule is not null || JobCalendar.IsDone(job, situation.Intent))
            return default;
        var next = JobCalendar.Advance(job, situation.Intent, situation.NowUnixMs).Record;
        var wait = next.HasFailed ? OrderWait.FailedJob : OrderWait.Change;
        return (wait, $"the job {job.Name} to succeed");
    }

    private (OrderWait Wait, string? Unmet) OfService(ServiceVersions other, string waiting, long beganUnixMs)
    {
        if (other.Record is not { } record)
            return default;
        var differs = other.Requested.Digest != other.Effective!.Digest;
        if ((differs && other.HasRequest) || (record.MovesCallers && !ServesNewSecrets(record, other.Name)))
            return (OrderWait.Change, $"the update of {other.Name} to end");
        // The two changes belong together: this one may bring a password that the other service does not have now.
        if (differs && record.Current.Phase == RolloutPhase.Reverted && record.Current.EndedUnixMs >= beganUnixMs)
            return (OrderWait.Revert, $"the update of {other.Name}, which was reverted");
        if (differs && record.OldManifestCause == "refused" && HaveManifestsOfOneApply(other.Name, waiting))
            return (OrderWait.Revert, $"the update of {other.Name}, which was refused");
        return outcomeOf(other.Name)?.Availability.IsRestarting == true
            ? (OrderWait.Change, $"the restart of {other.Name} to end")
            : default;
    }

    private bool HaveManifestsOfOneApply(string one, string other) =>
        situation.Intent.RevisionOf(ManifestKeys.Current + one)
        == situation.Intent.RevisionOf(ManifestKeys.Current + other);

    // Its callers still have the old password, so they would be out of service for as long as it is watched.
    private bool ServesNewSecrets(RolloutRecord record, string name) =>
        record is { IsGuarded: true, ChangesManifests: true }
        && outcomeOf(name) is { IsWatched: true } outcome
        && outcome.Versions?.Record?.Current.Number == record.Current.Number;
}
