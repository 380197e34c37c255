using Crux.Intent;
using Crux.Scheduling;
using Crux.Scheduling.Rollouts;

namespace Crux.Operations.Services;

/// <summary>Judges the rollouts that one command waits for. It remembers them, so that a later one is not taken for the command's own.</summary>
/// <param name="wanted">The instance that the command asked for, if it named one.</param>
public sealed class RolloutWait(bool isRevertWanted, string? wanted = null)
{
    private readonly Dictionary<string, long> _numbers = [];

    // The instances that waited for a restart at the first look, each with its restarts so far.
    private HashSet<(string Id, long Restarts)>? _earlierCrashes;

    /// <summary>For the one service that the state has.</summary>
    public WaitVerdict OfUpdate(PlacementState state)
    {
        if (state.Services is [{ Job: not null } job])
            return new WaitVerdict(true, $"the next run of {job.Name} uses {job.Instance}") { ShowsInstances = false };
        if (state.Services is not [{ Rollout: { } rollout } service])
            return new WaitVerdict(false, "") { Problem = "No list runs the service any more. See 'crux lists'." };
        _numbers.TryAdd(service.Name, rollout.Summary.Number);
        if (WaitsForCount(service))
        {
            var problem =
                $"The update of {service.Name} has not ended, because its count is 0. It goes on after 'crux scale'.";
            return new WaitVerdict(false, "") { Problem = problem, ShowsInstances = false };
        }

        // A first start or a revert has no way back, so its instances are judged here.
        var verdict = Judge(state)
            ?? (
                IsUnderWay(service) || service.Ready < service.Wanted || WaitVerdict.FindEndedServer(state) is not null
                    ? WaitVerdict.OfServices(state, 1) with
                    {
                        IsDone = false,
                    }
                    : new WaitVerdict(true, $"{service.Ready} of {service.Wanted} serve {service.Instance}")
            );
        return verdict with { Rollouts = [service], ShowsInstances = false };
    }

    /// <summary>For all services of a list.</summary>
    public WaitVerdict OfList(PlacementState state, int expected)
    {
        foreach (
            var service in state.Services.Where(it =>
                it.Rollout?.Summary is { From.Length: > 0, Phase: not RolloutPhase.Done }
            )
        )
            _numbers.TryAdd(service.Name, service.Rollout.Summary.Number);
        var verdict = Judge(state);
        // The rollouts that come after a failed job are only stalled. A revert is the cause of a job that did not start.
        if (
            verdict is null
            || (verdict is { Problem: null } or { MayPass: true } && WaitVerdict.FindFailedJob(state) is not null)
        )
            verdict = WaitVerdict.OfServices(state, expected);
        return ForgiveEarlierCrash(verdict, state).AwaitCopies(state) with { Rollouts = Awaited(state) };
    }

    /// <summary>For the one service whose count was changed. During its rollout, instances of both versions count.</summary>
    public static WaitVerdict OfScale(PlacementState state)
    {
        var verdict = WaitVerdict.OfServices(state, 1);
        if (state.Services is not [{ Rollout.Summary: { Phase: RolloutPhase.Rolling, From.Length: > 0 } } service])
            return verdict;
        var old = state.Instances.Where(it => it.Outdated).ToLookup(it => it.Status.Index < service.Wanted);
        var covered = state
            .Instances.Where(it => it is { Outdated: false, State: InstanceStates.Serving })
            .Select(it => it.Status.Index);
        var standIns = old[true].Where(it => it.State == InstanceStates.Serving).Select(it => it.Status.Index);
        var serving = Math.Min(service.Wanted, service.Ready + standIns.Except(covered).Count());
        return verdict with
        {
            IsDone = serving == service.Wanted && !old.Contains(false),
            Progress = $"{serving} of {service.Wanted} serving",
        };
    }

    /// <summary>For one service. While its rollout is stalled, a restart gives new instances of the old version.</summary>
    /// <param name="replaced">The ids of its instances before the restart.</param>
    public static WaitVerdict OfRestart(PlacementState state, IReadOnlySet<string> replaced)
    {
        if (state.Services is [{ Rollout: { DelaysRestart: true, NeedsOperator: true } } held])
            return new WaitVerdict(false, "") { MayPass = true, Problem = RolloutText.FindRestartDelay(held) };
        if (state.Services is not [{ Rollout.State: RolloutStates.Stalled }])
            return WaitVerdict.OfServices(state, 1);
        var verdict = OfScale(state);
        var left = state.Instances.Count(it => replaced.Contains(it.Status.Id));
        return left == 0 ? verdict : verdict with { IsDone = false, Progress = $"{verdict.Progress}, {left} to stop" };
    }

    /// <summary>The same for a restart that is to bring the service back to its former node, which may be unable to take it.</summary>
    public static WaitVerdict OfReturn(PlacementState state, IReadOnlySet<string> replaced)
    {
        var verdict = OfRestart(state, replaced);
        var moved = state.Troubles.FirstOrDefault(it =>
            it.Kind == "service-moved" && state.Services.Any(service => service.Name == it.Service)
        );
        if (!verdict.IsDone || moved is null)
            return verdict;
        return verdict with
        {
            IsDone = false,
            MayPass = true,
            Problem = $"{moved.Text} Its former node did not take it back. See 'crux why {moved.Service}'.",
        };
    }

    private static bool IsUnderWay(ServiceState service) =>
        service.Rollout.Summary.Phase is RolloutPhase.Rolling or RolloutPhase.Reverting;

    private static bool WaitsForCount(ServiceState service) => service.Rollout.WaitsFor == RolloutStates.WaitsForCount;

    private static string? FindStall(ServiceState service) =>
        service.Rollout switch
        {
            { KeepsImage: true } kept =>
                $"{RolloutStates.DescribeHalt(service.Name, kept)} {RolloutStates.WaysOn(service.Name, kept.State)}",
            { State: RolloutStates.Stalled } rollout =>
                $"The update of {service.Name} is stalled: {rollout.WaitsFor}. It goes on if that changes; see 'crux why {service.Name}'.",
            _ => null,
        };

    // The operator may have removed its cause since, so only the next start tells.
    private WaitVerdict ForgiveEarlierCrash(WaitVerdict verdict, PlacementState state)
    {
        _earlierCrashes ??= [.. state.Instances.Where(it => it.State == InstanceStates.Backoff).Select(CrashOf)];
        if (
            verdict.Crashed is not { State: InstanceStates.Backoff } crashed
            || !_earlierCrashes.Contains(CrashOf(crashed))
        )
            return verdict;
        var progress = $"{verdict.Progress}; {PlacementText.Label(crashed)} has crashed before, and starts again soon";
        return verdict with { Crashed = null, Problem = null, Progress = progress };

        static (string, long) CrashOf(InstanceState instance) => (instance.Status.Id, instance.Status.Restarts);
    }

    private List<ServiceState> Awaited(PlacementState state) =>
        [
            .. state
                .Services.Where(it => it.Rollout is not null && _numbers.ContainsKey(it.Name))
                .OrderByDescending(IsUnderWay),
        ];

    // Null once no rollout is left to wait for.
    private WaitVerdict? Judge(PlacementState state)
    {
        var moving = Awaited(state)
            .FindAll(service =>
                IsUnderWay(service) && service.Rollout.Summary.From.Length > 0 && !WaitsForCount(service)
            );
        var problem = state
            .Services.Select(RolloutText.Refusal)
            .Concat(Awaited(state).Select(FindProblem))
            .FirstOrDefault(text => text is not null);
        // It may wait for a change that has just been tried again.
        if (problem is null && Awaited(state).Select(FindStall).FirstOrDefault(it => it is not null) is { } stall)
            return new WaitVerdict(false, "") { MayPass = true, Problem = stall };
        if (problem is null && moving.Count > 0 && WaitVerdict.FindStray(state) is { } stray)
            return new WaitVerdict(false, "") { MayPass = true, Problem = stray };
        return problem is null && moving.Count == 0
            ? null
            : new WaitVerdict(false, string.Join("; ", moving.Select(RolloutText.Brief)))
            {
                Problem = problem,
                HasOwnDeadline = true,
            };
    }

    private string? FindProblem(ServiceState service) =>
        service.Rollout switch
        {
            { Summary: var later } when later.Number != _numbers[service.Name] || later.To != (wanted ?? later.To) =>
                $"Another update of {service.Name}, to {later.To}, has superseded this one. See 'crux update history {service.Name}'.",
            { Summary: { Phase: RolloutPhase.Reverted } summary } when !isRevertWanted =>
                $"The update {(summary.From == summary.To ? $"of {service.Name}" : $"to {summary.To}")} was reverted: {summary.Reason}. "
                    + $"Correct the cause, and deploy again; 'crux logs {service.Name} --all' has the output.",
            { UnknownNodes: [_, ..] nodes } when !IsUnderWay(service) =>
                $"All reachable nodes run {service.Instance}, but it is unknown what runs on {PlacementText.Names(nodes)}. "
                    + "A node that returns is brought up to date; see 'crux members'.",
            _ => null,
        };
}
