using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds what <c>crux status</c>, <c>crux doctor</c>, the dashboard and alerts say of services and disks.</summary>
internal static class Troubles
{
    private const int MaxListed = 200,
        MaxForAlerts = 2_000;

    public static void AddTo(PlacementState state, ProctorSnapshot snapshot, StateRequest request)
    {
        var (situation, horde) = (snapshot.Situation, request.Horde);
        // Until the nodes have reported, every service would seem short.
        if (situation.Restraint == Restraint.Starting)
            return;
        var nodes = horde.Length > 0 ? [] : situation.Book.Nodes.Values.Where(node => node.Disk.IsLow).ToList();
        var services = snapshot
            .Outcomes.Values.Where(it => IsTroubled(it, situation) && ServiceNames.IsIn(horde, it.Name))
            .ToList();
        var stale = snapshot
            .Outcomes.Values.Where(it => HasOldManifest(it) && ServiceNames.IsIn(horde, it.Name))
            .Select(OfManifest);
        var deferred = snapshot
            .Outcomes.Values.Where(it => it.OverdueEnvoy.Length > 0 && ServiceNames.IsIn(horde, it.Name))
            .Select(OfEnvoy);
        var reverted = snapshot
            .Outcomes.Values.Where(it => WasReverted(it) && !HasOldManifest(it) && ServiceNames.IsIn(horde, it.Name))
            .Select(OfRevert);
        List<Trouble> others =
        [
            .. ReplicaViews.FindTroubles(snapshot, horde),
            .. horde.Length > 0 ? [] : ReplicaViews.FindOrphans(situation),
            .. OrphanedVolumes.Find(situation, horde),
            .. reverted,
            .. stale,
            .. deferred,
            .. snapshot
                .Outcomes.Values.Where(it => it.Places?.Home is not null && ServiceNames.IsIn(horde, it.Name))
                .Select(it => MovedService.Describe(it, situation)),
            .. horde.Length > 0 ? [] : RefusingNodes.Find(snapshot),
        ];
        // Those of which nothing serves first.
        var troubles = nodes
            .Select(OfDisk)
            .Concat(services.OrderBy(it => it.ServingIndexes > 0).Select(it => OfService(it, snapshot)));
        state.Troubles.AddRange(troubles.Concat(others).Take(request.ForAlerts ? MaxForAlerts : MaxListed));
        state.FurtherTroubles = nodes.Count + services.Count + others.Count - state.Troubles.Count;
        if (request.ForAlerts)
            TroubleCauses.AddTo(state, snapshot);
        else if (horde.Length == 0 && LostNodeText.Of(situation, list: "") is { Length: > 0 } lost)
            state.Troubles.Insert(
                0,
                new()
                {
                    Kind = "node-lost",
                    Text = lost,
                    Advice = "See 'crux hold' for the absent nodes.",
                }
            );
        state.Troubles.AddRange(StrandedVolumes.Find(situation, horde));
        if (horde.Length == 0 && AddressUpgrade.Find(snapshot) is { } upgrade)
            state.Troubles.Add(upgrade);
    }

    private static bool IsTroubled(ServiceOutcome outcome, Situation situation) =>
        outcome.Job is null
            ? IsShort(outcome, situation) || outcome.Limited is not null
            : FailureOf(outcome.Job).Length > 0 || outcome.Plan!.Unplaced > 0 || IsBlocked(outcome);

    private static bool IsShort(ServiceOutcome outcome, Situation situation) =>
        outcome.ServingIndexes < outcome.Plan?.Wanted || situation.Health[outcome.Name].Crashing.Count > 0;

    // A hold has a warning of its own, and a stop soon ends.
    private static bool IsBlocked(ServiceOutcome job) =>
        job.WaitsFor is not ("" or ServiceFacts.Held or JobStep.EarlierInstance);

    private static bool HasOldManifest(ServiceOutcome outcome) =>
        outcome.Versions?.Record?.OldManifestCause is not null;

    // It lasts until the next request for the service. A revert that an operator has asked for is no trouble.
    private static bool WasReverted(ServiceOutcome outcome) =>
        outcome.Versions?.Record
            is { Overruled: true, IsBackwards: true, Current.Reason: not RolloutRecords.OperatorsReason };

    private static Trouble OfRevert(ServiceOutcome outcome) =>
        new()
        {
            Kind = "update-reverted",
            Subject = outcome.Name,
            Service = outcome.Name,
            Text =
                $"The last update of {outcome.Name} was reverted: {outcome.Versions!.Record!.Current.Reason.TrimEnd('.')}.",
            Advice = $"See 'crux update status {outcome.Name}'.",
        };

    private static Trouble OfManifest(ServiceOutcome outcome) =>
        new()
        {
            Kind = "manifest-stale",
            Subject = outcome.Name,
            Service = outcome.Name,
            Text =
                $"{outcome.Name} still runs with its earlier manifest and secrets, because the change was "
                + $"{outcome.Versions!.Record!.OldManifestCause}.",
            Advice = $"Keep the earlier secrets valid, and see 'crux update status {outcome.Name}'.",
        };

    private static Trouble OfEnvoy(ServiceOutcome outcome) =>
        new()
        {
            Kind = "envoy-defers",
            Subject = outcome.Name,
            Service = outcome.Name,
            Text =
                $"For over {EnvoyDialogue.WarnAfter.TotalMinutes} minutes, every change of {outcome.Name} has waited for "
                + $"{outcome.OverdueEnvoy.TrimEnd('.')}.",
            Advice =
                $"See 'crux why {outcome.Name}' and the envoy's log. 'crux apply --force' goes on without the envoy.",
        };

    private static string FailureOf(JobState job) =>
        job.Record?.Runs.FirstOrDefault(run => run.EndedUnixMs > 0)?.Failure ?? "";

    /// <summary>Says what an instance does that should take over from another and does not serve; null if there is none.</summary>
    /// <returns>Also whether it will not serve without an operator.</returns>
    public static (string Text, bool IsStuck)? FindReplacement(ServiceOutcome outcome, Situation situation)
    {
        if (outcome.Replacing == 0)
            return null;
        var crashing = situation.Health[outcome.Name].Crashing;
        var instances = situation.Book.InstancesOf(outcome.Name);
        var replaced = instances
            .Where(it => outcome.Outdated.Contains(it.Assignment.Id))
            .Select(it => it.Assignment.Index)
            .ToHashSet();
        var late = instances
            .Where(it =>
                !it.IsReady && replaced.Contains(it.Assignment.Index) && !outcome.Outdated.Contains(it.Assignment.Id)
            )
            .MaxBy(IsStuck);
        if (late is null)
            return null;
        var text = crashing.Contains(late.Assignment.Id)
            ? DescribeCrashing(late, situation)
            : Describe(late, situation);
        return (text.TrimEnd('.'), IsStuck(late));

        // One that proctor can move is replaced in the same step.
        bool IsStuck(PlacedInstance instance) =>
            instance.State == InstanceStates.Failed || crashing.Contains(instance.Assignment.Id);
    }

    /// <summary>Why a service has failed to start, as a clause; null if it has not. An instance on a node that is away is soon replaced.</summary>
    public static string? FindStartFailure(ServiceOutcome outcome, Situation situation) =>
        HasFailure(outcome, situation)
        && situation.Book.InstancesOf(outcome.Name).All(it => it.State != InstanceStates.Unknown)
            ? ReasonOf(outcome, situation).TrimEnd('.')
            : null;

    private static Trouble OfDisk(NodeRecord node)
    {
        var name = node.Inventory.Name;
        var used = 100 - (100 * node.Disk.FreeBytes / node.Disk.TotalBytes);
        var effect = node.Disk.IsFull
            ? "it gets no new instance"
            : "it gets new instances only if no other node can take them";
        var users = node.Report.DiskUsers.Length > 0 ? $" The space is used by {node.Report.DiskUsers}." : "";
        return new()
        {
            Kind = node.Disk.IsFull ? "disk-full" : "disk-low",
            Subject = name,
            Text = $"The disk of {name} is {used}% full, so {effect}.{users}",
            Advice = $"See 'crux node disk {name}'.",
        };
    }

    private static Trouble OfService(ServiceOutcome outcome, ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        var name = outcome.Name;
        if (outcome.LostJobNode is { Length: > 0 } lost)
        {
            return new()
            {
                Kind = "job-waits",
                Subject = name,
                Service = name,
                Text = $"The job {name} waits for {lost}, which is away. It may still run there, or have finished.",
                Advice = $"Bring {lost} back. To run the job again all the same, run 'crux job run {name}'.",
            };
        }
        if (outcome.Job is { } job)
        {
            var problem =
                outcome.Plan!.Unplaced > 0 ? $"can't run: {ShortfallOf(outcome)}"
                : IsBlocked(outcome) ? $"can't start: it waits for {outcome.WaitsFor}"
                : $"failed in its last run: {FailureOf(job)}";
            var text = $"The job {name} {problem.TrimEnd('.')}.";
            return new()
            {
                Kind = "job-failed",
                Subject = name,
                Service = name,
                Changing = outcome.Plan.Unplaced == 0 && IsBlocked(outcome),
                Text = text,
                Advice = $"See 'crux jobs {name}'.",
            };
        }
        if (!IsShort(outcome, situation))
            return OfKernel(outcome.Limited!, situation);
        var wanted = outcome.Plan!.Wanted;
        return new()
        {
            Kind = "service-short",
            Subject = name,
            Service = name,
            Down = outcome.ServingIndexes == 0,
            Recovering = outcome.ServingIndexes >= wanted,
            Changing =
                !HasFailure(outcome, situation) && snapshot.Load.GetValueOrDefault(name) is not { IsLateToWake: true },
            Text =
                $"{name} has {Math.Min(outcome.ServingIndexes, wanted)} of {wanted} serving: {ReasonOf(outcome, situation).TrimEnd('.')}.",
            Advice = $"See 'crux why {name}'.",
        };
    }

    private static bool HasFailure(ServiceOutcome outcome, Situation situation) =>
        outcome.Plan!.Unplaced > 0
        || situation.Health[outcome.Name].Crashing.Count > 0
        || situation.Book.InstancesOf(outcome.Name).Any(it => HasFailed(it, outcome));

    public static bool HasFailed(PlacedInstance instance, ServiceOutcome outcome) =>
        InstanceStates.IsTroubled(instance.State)
        || instance is { State: InstanceStates.Starting, Report.Status.Restarts: > 0 }
        || (instance.State == InstanceStates.Exited && outcome.IsServer);

    private static Trouble OfKernel(PlacedInstance instance, Situation situation) =>
        new()
        {
            Kind = "kernel-limit",
            Subject = instance.Assignment.Service,
            Service = instance.Assignment.Service,
            Text =
                $"{LabelOf(instance, situation)} {KernelText.Phrase(instance.KernelHarm!.Value)} in the last ten minutes.",
            Advice = KernelText.Advice(instance.KernelHarm.Value),
        };

    private static string ReasonOf(ServiceOutcome outcome, Situation situation)
    {
        var instances = situation.Book.InstancesOf(outcome.Name);
        var crashing = situation.Health[outcome.Name].Crashing;
        if (instances.Where(it => crashing.Contains(it.Assignment.Id)).MinBy(it => it.IsServing) is { } worst)
            return DescribeCrashing(worst, situation);
        if (instances.FirstOrDefault(instance => InstanceStates.IsTroubled(instance.State)) is { } troubled)
            return Describe(troubled, situation);
        if (
            outcome.IsServer
            && instances.FirstOrDefault(instance => instance.State == InstanceStates.Exited) is { } ended
        )
            return $"{LabelOf(ended, situation)} has exited with 0, and its 'restart' setting leaves it at that";
        if (outcome.Plan!.Unplaced > 0)
            return ShortfallOf(outcome);
        if (outcome.WaitsFor.Length > 0)
            return $"it waits for {outcome.WaitsFor}";
        return instances.FirstOrDefault(instance => !instance.IsReady) is { } slow
            ? Describe(slow, situation)
            : "it is being placed";
    }

    private static string ShortfallOf(ServiceOutcome outcome)
    {
        var rule = outcome.Plan!.Rules.LastOrDefault(rule => rule.Removed > 0).Rule;
        return $"no node can take {outcome.Plan.Unplaced}{(rule is null ? "" : $" ({rule})")}";
    }

    private static string LabelOf(PlacedInstance instance, Situation situation) =>
        $"{instance.Assignment.Service}.{instance.Assignment.Index} on "
        + (situation.Book.Nodes.GetValueOrDefault(instance.Node)?.Inventory.Name ?? "a lost node");

    private static string DescribeCrashing(PlacedInstance instance, Situation situation) =>
        (
            $"{LabelOf(instance, situation)} {(instance.IsServing ? "has served for under a minute since repeated crashes" : "keeps crashing")}: "
            + instance.Report?.Status.LastExit
        ).TrimEnd(' ', ':');

    public static string Describe(PlacedInstance instance, Situation situation)
    {
        var state = instance.State switch
        {
            InstanceStates.Unknown => "is out of reach, because its node is away",
            InstanceStates.Backoff => "has crashed",
            InstanceStates.Failed => "has failed",
            var other => $"is {other}",
        };
        return $"{LabelOf(instance, situation)} {state}{(instance.Report?.Status.Reason is { Length: > 0 } reason ? $": {reason}" : "")}";
    }
}
