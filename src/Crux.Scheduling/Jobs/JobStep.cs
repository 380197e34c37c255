using Crux.Intent;
using Crux.Khan.Planning;
using Crux.Machines.Registry;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Jobs;

/// <summary>Starts the instances of a job's stored run, and records how they end. An instance stays assigned until its result is stored, so a new proctor can't lose it.</summary>
internal sealed class JobStep : ServiceStep
{
    /// <summary>What an index waits for between two runs.</summary>
    public const string EarlierInstance = "its earlier instance to stop";

    private const int MaxFailureLength = 300;

    /// <summary>How often the wall clock is read again, since it may be set.</summary>
    private const long MaxWaitMs = 30_000;

    /// <summary>How often a claim is tried again. No event tells a job of the return of a node that has none of its instances.</summary>
    private static readonly TimeSpan ClaimPeriod = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<Absence> _absent;
    private readonly long _heldSinceUnixMs;

    /// <param name="heldSinceUnixMs">When the hold for missing nodes began; 0 if there is none.</param>
    public JobStep(ServiceFacts facts, IReadOnlyList<Absence> absent, long heldSinceUnixMs, long nowUnixMs)
    {
        _absent = absent;
        _heldSinceUnixMs = heldSinceUnixMs;
        Facts = facts;
        State = JobCalendar.Advance(
            facts.Service,
            facts.Intent,
            nowUnixMs,
            JobCalendar.MayBegin(facts.Service, facts.Restraint)
        );
        if (
            facts.Restraint != Restraint.None
            && !State.Equals(JobCalendar.Advance(facts.Service, facts.Intent, nowUnixMs))
        )
            WaitsFor = ServiceFacts.Held;
        // The record may be older than the job's last run, so nothing follows from it, and nothing is written over it.
        if (facts.Restraint == Restraint.StoreInDoubt)
            return;

        var stored = facts.Intent.Jobs.GetValueOrDefault(Service.Name);
        var (run, limitMs) = (
            JobCalendar.CurrentOf(stored),
            (long)Service.Statement.Program.RunLimit.TotalMilliseconds
        );
        var dueAt =
            run is null ? State.NextUnixMs
            : limitMs > 0 ? ClockStartOf(run, nowUnixMs) + limitMs
            : 0;
        Wait = dueAt > nowUnixMs ? TimeSpan.FromMilliseconds(Math.Min(dueAt - nowUnixMs, MaxWaitMs)) : null;
        var next = State.Record.Clone();
        // From its first record on, so that no loss of a node can come before it.
        if (JobCalendar.CurrentOf(next) is { } current && Service.Statement.CountsNodes)
            current.Wanted = Needed;
        if (run is not null)
            Continue(next, isOverdue: dueAt > 0 && Wait is null, nowUnixMs);
        else if (next.Version == JobCalendar.Version)
            Stops.AddRange(facts.Instances);
        Change = next.Equals(stored) ? null : next;
    }

    /// <summary>It shows the end of a run only once that is stored.</summary>
    public JobState State { get; }

    /// <summary>The record to store; null if it is unchanged.</summary>
    public JobRecord? Change { get; }

    /// <summary>How soon it must be stepped again even if nothing changes.</summary>
    public TimeSpan? Wait { get; private set; }

    /// <summary>See <see cref="JobHosts.LostNode"/>.</summary>
    public string LostNode { get; private set; } = "";

    /// <summary>How many indexes must succeed.</summary>
    public int Needed => Math.Max(Plan.Wanted, JobCalendar.LeastOf(Service, Facts.Intent, _absent));

    protected override ServiceFacts Facts { get; }

    private static bool HasEnded(PlacedInstance instance) =>
        instance.State is InstanceStates.Exited or InstanceStates.Failed;

    // A run that fails leaves the restored data without what an earlier run has done.
    private static void NoteRestores(JobRecord next, RestoredData data, bool hasSucceeded)
    {
        next.Succeeded &= hasSucceeded || !data.IsUndone;
        next.RestoredAt = Math.Max(next.RestoredAt, data.RestoredAt);
    }

    // The time that a run waits for the changes of other services is not its own.
    private bool IsQueueable => Service.Statement is { Schedule: null, After.Count: > 0 };

    private long ClockStartOf(JobRun run, long nowUnixMs) =>
        !IsQueueable ? run.StartedUnixMs
        : run.ReleasedUnixMs > 0 ? run.ReleasedUnixMs
        : nowUnixMs;

    private void Continue(JobRecord next, bool isOverdue, long nowUnixMs)
    {
        var (run, done) = (next.Runs[0], next.Done.ToHashSet());
        var kept = Facts
            .Instances.Where(it => it.Assignment.Run == run.StartedUnixMs && Stays(it, done))
            .OrderBy(it => it.State != InstanceStates.Exited)
            .DistinctBy(it => it.Assignment.Index)
            .ToList();
        Stops.AddRange(Facts.Instances.Except(kept));
        Ready = Math.Min(done.Count, Math.Max(0, Needed - 1));
        next.Done.AddRange(
            kept.Where(it => it.State == InstanceStates.Exited).Select(it => it.Assignment.Index).Where(done.Add)
        );
        var hosts = new JobHosts(Facts, run, kept, done, _absent);
        run.Hosts.Clear();
        if (hosts.IsGivenUp)
        {
            run.EndedUnixMs = nowUnixMs;
            run.Failure = $"{hosts.LostNode} was lost with it, and an operator has asked for another run";
            return;
        }
        LostNode = hosts.LostNode;
        var hasBegun = kept.Count + done.Count > 0 || LostNode.Length > 0;
        if (!hasBegun && Facts.Order.Wait == OrderWait.Revert)
        {
            run.EndedUnixMs = nowUnixMs;
            run.Failure = $"it did not start, because it comes after {Facts.Order.Unmet}";
            return;
        }
        if (
            IsQueueable
            && Wait is not null
            && run.ReleasedUnixMs == 0
            && (hasBegun || Facts.Order.Wait < OrderWait.Change)
        )
            run.ReleasedUnixMs = nowUnixMs;
        // A run that has started nothing yet is the run of the newest version.
        if (!hasBegun && Facts.Order.Wait >= OrderWait.Change && run.Digest.Length > 0)
            run.Digest = Service.Digest + Service.FilesDigest;
        var failed = kept.Find(it => it.State == InstanceStates.Failed);
        var missing = Plan
            .Slots.ExceptBy(done.Concat(kept.Select(it => it.Assignment.Index)), slot => slot.Index)
            .ToList();
        var isComplete =
            kept.TrueForAll(HasEnded)
            && (failed is not null || (missing.Count == 0 && done.Count >= Math.Max(1, Needed)));
        // A run that has failed is repeated at the next apply, so it must not end while a lost node may know better.
        if ((isComplete || isOverdue) && LostNode.Length == 0)
        {
            var failure =
                failed is not null ? Facts.Blame(failed, $"failed: {failed.Report!.Status.LastExit}").Reason
                : isComplete ? ""
                : "it did not finish within its deadline";
            (run.EndedUnixMs, run.Failure) = (
                nowUnixMs,
                string.Concat(failure.EnumerateRunes().Take(MaxFailureLength))
            );
            if ((failed ?? kept.Find(it => !HasEnded(it))) is { } culprit)
            {
                run.FailedId = culprit.Assignment.Id;
                run.FailedNode = Facts.Nodes[culprit.Node].Inventory.Name;
            }
            next.Succeeded |= failure.Length == 0;
            next.EmptiedAt = Math.Max(next.EmptiedAt, JobData.Of(Service, Facts.Intent).EmptiedAt);
            NoteRestores(next, RestoredData.Of(Service, Facts.Intent), hasSucceeded: failure.Length == 0);
            return;
        }
        if (
            done.Count + kept.Count(it => !HasEnded(it)) + missing.Count < Needed
            && _absent.FirstOrDefault(it => it.MayRun(Service.List)) is { } lost
        )
            WaitsFor =
                $"{lost.Record.Name}, which is away. If it is gone for good, run 'crux node forget {lost.Record.Name}'";
        // A missing node may be running an index of a run that is older than the hold.
        if (missing.Count > 0 && run.StartedUnixMs < _heldSinceUnixMs)
            WaitsFor = ServiceFacts.Held;
        else if (failed is null)
            Start(missing.Where(slot => !hosts.IsLost(slot.Index)), hosts);
        if (LostNode.Length > 0)
            WaitsFor =
                $"{LostNode}, which is away and may have run it. If it is gone for good, run 'crux node forget {LostNode}'. "
                + $"'crux job run {Service.Name}' starts a new run all the same";
        run.Hosts.AddRange(hosts.All);
    }

    private void Start(IEnumerable<Slot> slots, JobHosts hosts)
    {
        foreach (var slot in slots)
        {
            var isTaken = Facts.At(slot.Index).Count > 0 || Facts.Leaving.Contains(slot.Index);
            if ((isTaken ? EarlierInstance : Facts.FindObstacle(slot)) is { } obstacle)
                WaitsFor = obstacle;
            else if (hosts.TryClaim(slot))
                Starts.Add((slot, Service, TrafficStage.Active));
            else
                Wait = ClaimPeriod;
        }
    }

    // One that has begun may finish, whatever happens to its statement or its node. What it does to an orphaned copy is no result.
    private bool Stays(PlacedInstance instance, HashSet<int> done) =>
        done.Contains(instance.Assignment.Index)
            ? instance.State == InstanceStates.Exited && !Facts.IsDraining(instance.Node)
            : !Facts.IsOnOrphan(instance)
                && (HasEnded(instance) || !Facts.Intent.HasRestarted(Service.Name, instance.Assignment.Restart));
}
