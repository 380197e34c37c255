using Crux.Intent;
using Crux.Picket.Kernel;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds what <c>crux status</c>, <c>crux doctor</c> and the dashboard say of services and disks.</summary>
internal static class Troubles
{
    private const int MaxListed = 200;

    public static void AddTo(PlacementState state, ProctorSnapshot snapshot, string horde)
    {
        var situation = snapshot.Situation;
        // Until the nodes have reported, every service would seem short.
        if (situation.Restraint == Restraint.Starting)
            return;
        var nodes = horde.Length > 0 ? [] : situation.Book.Nodes.Values.Where(node => node.Disk.IsLow).ToList();
        var services = snapshot.Outcomes.Values.Where(it => IsTroubled(it, situation) && ServiceNames.IsIn(horde, it.Name)).ToList();
        // Those of which nothing serves first.
        var troubles = nodes.Select(OfDisk).Concat(services.OrderBy(it => it.ReadyIndexes > 0).Select(it => OfService(it, situation)));
        state.Troubles.AddRange(troubles.Take(MaxListed));
        state.FurtherTroubles = nodes.Count + services.Count - state.Troubles.Count;
        if (horde.Length == 0 && LostNodeText.Of(situation, list: "") is { Length: > 0 } lost)
            state.Troubles.Insert(0, new() { Kind = "node-lost", Text = lost, Advice = "See 'crux hold' for the absent nodes." });
        state.Troubles.AddRange(StrandedVolumes.Find(situation, horde));
    }

    private static bool IsTroubled(ServiceOutcome outcome, Situation situation) => outcome.Job is null
        ? IsShort(outcome, situation) || outcome.Limited is not null
        : FailureOf(outcome.Job).Length > 0 || outcome.Plan!.Unplaced > 0;

    private static bool IsShort(ServiceOutcome outcome, Situation situation) =>
        outcome.ReadyIndexes < outcome.Plan?.Wanted || situation.Health[outcome.Name].Crashing.Count > 0;

    private static string FailureOf(JobState job) => job.Record?.Runs.FirstOrDefault(run => run.EndedUnixMs > 0)?.Failure ?? "";

    private static Trouble OfDisk(NodeRecord node)
    {
        var name = node.Inventory.Name;
        var used = 100 - (100 * node.Disk.FreeBytes / node.Disk.TotalBytes);
        var effect = node.Disk.IsFull ? "it gets no new instance" : "it gets new instances only if no other node can take them";
        var users = node.Report.DiskUsers.Length > 0 ? $" The space is used by {node.Report.DiskUsers}." : "";
        return new()
        {
            Kind = node.Disk.IsFull ? "disk-full" : "disk-low",
            Subject = name,
            Text = $"The disk of {name} is {used}% full, so {effect}.{users}",
            Advice = $"See 'crux node disk {name}'.",
        };
    }

    private static Trouble OfService(ServiceOutcome outcome, Situation situation)
    {
        var name = outcome.Name;
        if (outcome.Job is { } job)
        {
            var problem = outcome.Plan!.Unplaced > 0 ? $"can't run: {ShortfallOf(outcome)}" : $"failed in its last run: {FailureOf(job)}";
            var text = $"The job {name} {problem.TrimEnd('.')}.";
            return new() { Kind = "job-failed", Subject = name, Text = text, Advice = $"See 'crux jobs {name}'." };
        }
        if (!IsShort(outcome, situation))
            return OfKernel(outcome.Limited!, situation);
        var wanted = outcome.Plan!.Wanted;
        return new()
        {
            Kind = "service-short",
            Subject = name,
            Text = $"{name} has {Math.Min(outcome.ReadyIndexes, wanted)} of {wanted} serving: {ReasonOf(outcome, situation).TrimEnd('.')}.",
            Advice = $"See 'crux why {name}'.",
        };
    }

    private static Trouble OfKernel(PlacedInstance instance, Situation situation) => new()
    {
        Kind = "kernel-limit",
        Subject = instance.Assignment.Service,
        Text = $"{LabelOf(instance, situation)} {KernelText.Phrase(instance.KernelHarm!.Value)} in the last ten minutes.",
        Advice = KernelText.Advice(instance.KernelHarm.Value),
    };

    private static string ReasonOf(ServiceOutcome outcome, Situation situation)
    {
        var instances = situation.Book.InstancesOf(outcome.Name);
        var crashing = situation.Health[outcome.Name].Crashing;
        if (instances.FirstOrDefault(instance => crashing.Contains(instance.Assignment.Id)) is { } worst)
            return $"{LabelOf(worst, situation)} keeps crashing: {worst.Report?.Status.LastExit}".TrimEnd(' ', ':');
        if (instances.FirstOrDefault(instance => InstanceStates.IsTroubled(instance.State)) is { } troubled)
            return Describe(troubled, situation);
        if (outcome.Plan!.Unplaced > 0)
            return ShortfallOf(outcome);
        if (outcome.WaitsFor.Length > 0)
            return $"it waits for {outcome.WaitsFor}";
        return instances.FirstOrDefault(instance => !instance.IsReady) is { } slow ? Describe(slow, situation) : "it is being placed";
    }

    private static string ShortfallOf(ServiceOutcome outcome)
    {
        var rule = outcome.Plan!.Rules.LastOrDefault(rule => rule.Removed > 0).Rule;
        return $"no node can take {outcome.Plan.Unplaced}{(rule is null ? "" : $" ({rule})")}";
    }

    private static string LabelOf(PlacedInstance instance, Situation situation) =>
        $"{instance.Assignment.Service}.{instance.Assignment.Index} on "
        + (situation.Book.Nodes.GetValueOrDefault(instance.Node)?.Inventory.Name ?? "a lost node");

    private static string Describe(PlacedInstance instance, Situation situation)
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
