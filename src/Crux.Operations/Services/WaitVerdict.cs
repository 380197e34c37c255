using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>How far proctor's state is from what a command waits for.</summary>
/// <remarks>A large state lacks the instances that serve and stay: see <see cref="StateRequest.KeepUnsettled"/>.</remarks>
/// <param name="Progress">One line about it. The wait's time limit starts again whenever this is a line that was not seen before.</param>
public sealed record WaitVerdict(bool IsDone, string Progress)
{
    /// <summary>Why it will not get there without the operator; null while it may.</summary>
    public string? Problem { get; init; }

    /// <summary>The instance that the problem is about, if its process ended.</summary>
    public InstanceState? Crashed { get; init; }

    /// <summary>The job and its run that the problem is about, if that has failed.</summary>
    public (string Job, JobRun Run)? FailedRun { get; init; }

    /// <summary>Whether the problem may pass by itself within seconds, as when a node is still connecting.</summary>
    public bool MayPass { get; init; }

    /// <summary>The services whose rollout is shown.</summary>
    public IReadOnlyList<ServiceState> Rollouts { get; init; } = [];

    /// <summary>Whether proctor ends the wait in time, so that only a limit from the operator applies.</summary>
    public bool HasOwnDeadline { get; init; }

    public bool ShowsInstances { get; init; } = true;

    public static ServiceState? FindFailedJob(PlacementState state) =>
        state.Services.FirstOrDefault(service => service.Job?.Record is { HasFailed: true });

    /// <summary>Done when each service has all its instances ready, and everything that they replace has exited.</summary>
    /// <param name="expected">How many services the state must have.</param>
    public static WaitVerdict OfServices(PlacementState state, int expected)
    {
        if (state.Services.Count < expected)
            return new WaitVerdict(false, "")
            {
                Problem =
                    "The scheduler does not have these services: the list was changed meanwhile, or the leader's fulcrum is too old to read it. See 'crux lists'.",
            };
        // A 'once' job is waited for, and an 'every' job is not.
        var (services, jobs) = (
            state.Services.Where(service => service.Job is null).ToList(),
            state.Services.Where(service => service.Job?.Record.Schedule == "").ToList()
        );
        var names = services.Select(service => service.Name).ToHashSet();
        var instances = state.Instances.Where(instance => instance.List != InstanceStates.LocalList).ToList();
        var (ready, wanted, old) = (
            services.Sum(service => service.Ready),
            services.Sum(service => service.Wanted),
            instances.Count(instance => instance.Outdated)
        );
        var open = jobs.FindAll(job => !job.Job.Record.Succeeded);
        var finished =
            jobs.Count > 0 ? $", {jobs.Count - open.Count} of {PlacementText.Count(jobs.Count, "job")} finished" : "";
        var oldServing = instances.Count(instance => instance is { Outdated: true, State: InstanceStates.Serving });
        var stopping =
            old == 0 ? ""
            : oldServing == 0 ? $", {old} to stop"
            : $", {old} to stop ({oldServing} still serving)";
        var ended = instances.Count(instance =>
            instance is { Outdated: false, State: InstanceStates.Exited } && names.Contains(instance.Name)
        );
        var sleeping = services.Count(service => service.Load?.Asleep == true) is > 0 and var count
            ? $", {count} asleep"
            : "";
        var progress =
            $"{ready - ended} of {wanted} serving{(ended > 0 ? $", {ended} exited with 0" : "")}{sleeping}{finished}{stopping}";
        var verdict = new WaitVerdict(ready == wanted && old + open.Count == 0, progress)
        {
            HasOwnDeadline =
                open.Exists(job => instances.Exists(it => it.Name == job.Name)) || instances.Exists(IsInStartPeriod),
        };
        if (FindFailedJob(state) is { } failed)
            return verdict with
            {
                FailedRun = (failed.Name, failed.Job.Record.Runs[0]),
                Problem =
                    $"{JobRuns.FailureOf(failed.Name, failed.Job.Record.Runs[0]).TrimEnd('.')}, and so does the next apply.",
            };
        if (FindEndedServer(state) is { } gone)
            return verdict with
            {
                IsDone = false,
                Crashed = gone,
                Problem =
                    $"{PlacementText.Label(gone)} on {gone.Node} has exited with 0, and its 'restart' setting leaves it at that. "
                    + $"See 'crux logs {gone.Name}'; 'crux restart {gone.Name}' starts it again.",
            };
        // One crash is forgiven, since the restart may cure it. So are more, while another node may.
        if (
            instances.Find(it =>
                !it.Outdated
                && !it.Movable
                && names.Contains(it.Name)
                && it is { State: InstanceStates.Failed } or { State: InstanceStates.Backoff, Status.Restarts: > 0 }
            ) is
            { } crashed
        )
            return verdict with
            {
                Crashed = crashed,
                Problem =
                    $"{PlacementText.Label(crashed)} on {crashed.Node} does not stay up: {crashed.Status.LastExit}. "
                    + $"See 'crux logs {crashed.Name}'; 'crux restart {crashed.Name}' tries again at once.",
            };
        if (FindStray(state) is { } stray && state.Services.All(service => service.Unplaced == 0))
            return verdict with { MayPass = true, Problem = stray };
        if (state.Services.FirstOrDefault(service => service.Unplaced > 0) is { } homeless)
            return verdict with
            {
                MayPass = true,
                Problem =
                    $"{PlacementText.Shortfall(homeless.Name, homeless.Wanted, homeless.Unplaced, homeless.Rules)} See 'crux why {homeless.Name}'.",
            };
        if (state.Services.FirstOrDefault(service => service.NeedsSignature) is { } blocked)
            return verdict with { MayPass = true, Problem = Blocked(blocked) };
        return
            state.Services.FirstOrDefault(service => service is { Refusal.Length: > 0, WaitsFor.Length: > 0 })
                is { } refused
            ? verdict with
            {
                MayPass = true,
                Problem = $"A node refuses {refused.Name}: {refused.Refusal} See 'crux why {refused.Name}'.",
            }
            : verdict;
    }

    /// <summary>Not done while a volume lacks the copies or the size that its list asks for.</summary>
    public WaitVerdict AwaitCopies(PlacementState state)
    {
        var waits = state.Services.Select(service => service.CopyWait).OfType<CopyWait>();
        if (Problem is not null || waits.MaxBy(it => it.Stuck) is not { } wait)
            return this;
        var text = wait.Text.TrimEnd('.');
        return this with
        {
            IsDone = false,
            Progress = wait.Stuck ? Progress : $"{Progress}; {text}",
            Problem = wait.Stuck ? $"{text}." : null,
            MayPass = wait.Stuck,
            HasOwnDeadline = HasOwnDeadline || wait.CopiesFiles,
        };
    }

    /// <summary>An instance with a port or a check that has exited with 0 for good; null if there is none.</summary>
    public static InstanceState? FindEndedServer(PlacementState state)
    {
        var servers = state.Services.Where(service => service.Server).Select(service => service.Name).ToHashSet();
        return state.Instances.FirstOrDefault(it =>
            it is { State: InstanceStates.Exited, Outdated: false, List: not InstanceStates.LocalList }
            && servers.Contains(it.Name)
        );
    }

    /// <summary>Why an instance that should be replaced never will be; null if there is no such instance, or it may yet be.</summary>
    public static string? FindStray(PlacementState state)
    {
        var settled = state
            .Services.Where(service => service.Ready >= service.Wanted - service.Unplaced)
            .Select(service => service.Name)
            .ToHashSet();
        var stray = state.Instances.FirstOrDefault(it =>
            it is { Outdated: true, OutOfPlace.Length: > 0 } && settled.Contains(it.Name)
        );
        return stray is null || state.Hold is not null ? null : PlacementText.OutOfPlace(stray);
    }

    /// <summary>Done when every process of a deleted list has exited.</summary>
    public static WaitVerdict OfDeletion(PlacementState state)
    {
        var left = state.Total?.Instances ?? state.Instances.Count;
        var verdict = new WaitVerdict(left == 0, $"{PlacementText.Count(left, "instance")} left");
        if (state.Instances.FirstOrDefault(instance => instance.State == InstanceStates.Unknown) is { } away)
            return verdict with
            {
                Problem =
                    $"{away.Node} is away, so {PlacementText.Label(away)} may still run. It is stopped when that node returns.",
            };
        if (
            !verdict.IsDone
            || state.Absent.Where(node => node.MayRunList).Select(node => node.Node).ToList()
                is not [var first, ..] absent
        )
            return verdict;
        return verdict with
        {
            IsDone = false,
            Problem =
                $"All reachable nodes have stopped the list, but it may still run on {PlacementText.Names(absent)}. "
                + $"A node stops it when it returns. If one is gone for good, run 'crux node forget {first}'.",
        };
    }

    /// <summary>Done when every process that the lists put on the node has exited.</summary>
    public static WaitVerdict OfDrain(PlacementState state, NodeId node)
    {
        var left = state.Instances.Where(instance => instance.List != InstanceStates.LocalList).ToList();
        if (state.Drains.FirstOrDefault(drain => NodeId.Read(drain.NodeId.Span) == node) is not { Connected: true })
            return new WaitVerdict(false, "the node is not connected")
            {
                MayPass = true,
                Problem =
                    "The node is not connected to the scheduler, so it is unknown what it still runs. It gets no work when it returns.",
            };
        var verdict = new WaitVerdict(
            left.Count == 0,
            $"{PlacementText.Count(left.Count, "instance")} left on the node"
        );
        if (
            state.Services.FirstOrDefault(service =>
                service.NeedsSignature && left.Exists(it => it.Name == service.Name)
            ) is
            { } blocked
        )
            return verdict with { MayPass = true, Problem = Blocked(blocked) };
        if (
            state.Services.FirstOrDefault(service =>
                service.ReplacementStuck && left.Exists(it => it.Name == service.Name)
            ) is
            { } kept
        )
            return verdict with
            {
                MayPass = true,
                Problem = $"{kept.Name} keeps running on the node. {Unreplaced(kept)}",
            };
        var switching = state.Services.Where(service =>
            service.Switchover.Length > 0 && left.Exists(it => it.Name == service.Name)
        );
        if (switching.MaxBy(service => service.SwitchoverStuck) is { } mirrored)
        {
            var wait = $"waits for {mirrored.Switchover.TrimEnd('.')}";
            return mirrored.SwitchoverStuck
                ? verdict with
                {
                    MayPass = true,
                    Problem = $"{mirrored.Name} keeps running on the node, and {wait}.",
                }
                : verdict with
                {
                    Progress = $"{verdict.Progress}; {mirrored.Name} {wait}",
                };
        }
        return
            state.Services.FirstOrDefault(service =>
                service.Unplaced > 0 && left.Exists(it => it.Name == service.Name && it.State == InstanceStates.Serving)
            )
                is { } stuck
            ? verdict with
            {
                MayPass = true,
                Problem =
                    $"{stuck.Name} keeps running on the node. {PlacementText.Shortfall(stuck.Name, stuck.Wanted, stuck.Unplaced, stuck.Rules)}",
            }
            : verdict;
    }

    /// <summary>What the instances that are not ready say of themselves, for a wait that has run out of time.</summary>
    public static string Stall(PlacementState state) =>
        state.Instances.FirstOrDefault(instance =>
            instance.State is not (InstanceStates.Serving or InstanceStates.Exited)
        )
            is { } slow
            ? $"{PlacementText.Label(slow)} on {slow.Node} is {slow.State}{(slow.Status.Reason.Length > 0 ? $": {slow.Status.Reason}" : "")}. See 'crux why {slow.Name}'."
        : state.Services.FirstOrDefault(service => service.Replacement.Length > 0) is { } replaced
            ? Unreplaced(replaced)
        : state.Services.FirstOrDefault(service => service.WaitsFor.Length > 0) is { } waiting
            ? $"{waiting.Name} waits for {waiting.WaitsFor}."
        : "See 'crux ps'.";

    /// <summary>Whether something is left that a hold keeps from starting or stopping.</summary>
    public static bool IsHeld(PlacementState state) =>
        state.Services.Count == 0
        || state.Services.Any(service => service.WaitsFor.Length > 0)
        || state.Instances.Any(it => it.Outdated);

    private static string Unreplaced(ServiceState service) =>
        $"The replacement {service.Replacement}. See 'crux why {service.Name}'.";

    private static string Blocked(ServiceState service) =>
        $"{service.Name} keeps its instances, and waits for {service.WaitsFor.TrimEnd('.')}.";

    private static bool IsInStartPeriod(InstanceState instance) =>
        instance.Status is { StartWithinMs: > 0 } status
        && DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() < status.StartedUnixMs + status.StartWithinMs;
}
