using System.Diagnostics;
using Crux.Machines.Registry;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>The end of each operation that changes intent: it waits for the change to take effect.</summary>
public static class Waiting
{
    private const string NodeIsGone = "The node that was asked does not answer any more.";

    /// <summary>The final text only counts further rollouts and warnings. The rollouts that failed come first.</summary>
    public const int MaxServicesShown = 20;

    /// <summary>How long a problem that may pass by itself is given to do so.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(3);

    /// <summary>Gives proctor a moment to look at a change, and ends the command if it refuses it.</summary>
    public static async Task DemandTakenAsync(
        PlacementClient client,
        IntentReply reply,
        StateRequest watched,
        CancellationToken cancellationToken
    )
    {
        var request = new StateRequest(watched) { OnlyRefusal = true, IncludeAbsent = false };
        for (
            var watch = Stopwatch.StartNew();
            watch.Elapsed < Tolerance;
            await Task.Delay(LookPace.Shortest / 3, cancellationToken)
        )
        {
            var state = await LookAsync(client, request, cancellationToken);
            if (
                state.Revision >= reply.Revision
                && state.Services.Select(RolloutText.Refusal).FirstOrDefault(text => text is not null) is { } refusal
            )
                throw new Failure(ExitCode.No, refusal);
            if (state.Revision >= reply.Revision || (state.Unavailable + state.Holding + state.StoreProblem).Length > 0)
                return;
        }
    }

    /// <summary>Reports what was changed, and waits if that is asked for.</summary>
    /// <param name="done">The sentence that says what was changed.</param>
    /// <param name="watched">The part of proctor's state that <paramref name="judge"/> needs.</param>
    /// <param name="confirm">Waits for what proctor does not know, once its own part is done.</param>
    public static async Task<Outcome<ChangeResult>> FinishAsync(
        PlacementClient client,
        IntentReply reply,
        string done,
        WaitChoice wait,
        StateRequest watched,
        Func<PlacementState, WaitVerdict> judge,
        CancellationToken cancellationToken,
        Func<WaitVerdict, Task<WaitVerdict>>? confirm = null
    )
    {
        var session = client.Session;
        if (wait.IsForced)
            await client.Calls.ForceAsync(watched, client.Options(cancellationToken));
        var change = new ChangeResult(reply.Changed, reply.Revision);
        session.Report(OneLine.Of(done));
        foreach (var warning in reply.Warnings)
            session.Warn(warning);
        try
        {
            if (wait.IsAsked)
            {
                var (state, verdict) = await WaitAsync(client, reply.Revision, wait, watched, judge, cancellationToken);
                if (verdict.IsDone && confirm is not null)
                    verdict = await confirm(verdict);
                var waited = await ConcludeAsync(client, state, verdict, watched, cancellationToken);
                change = change with { Waited = waited };
                return verdict.IsDone ? change : new Outcome<ChangeResult>(change, ExitCode.No, verdict.Problem);
            }
            var least = new StateRequest { OnlySummary = true, OnlyRefusal = true };
            PlacementText.WarnOfProctor(session, await LookAsync(client, least, cancellationToken));
            return change;
        }
        catch (Exception) when (wait.IsAsked && cancellationToken.IsCancellationRequested)
        {
            throw new Failure(
                ExitCode.Interrupted,
                "Only the waiting was interrupted; the change stands. Follow it with 'crux ps' or 'crux update status'."
            )
            {
                Details = ChangeJson.Of(change),
            };
        }
        catch (RpcException refusal) when (!cancellationToken.IsCancellationRequested)
        {
            // The node refuses to show its state, and the caller must still learn that the change is stored.
            var (code, message) = NodeErrors.Explain(refusal, session.Options, new(Command: "", TakesHorde: true));
            throw new Failure(code, message) { Details = ChangeJson.Of(change) };
        }
    }

    private static async Task<WaitResult> ConcludeAsync(
        PlacementClient client,
        PlacementState state,
        WaitVerdict verdict,
        StateRequest watched,
        CancellationToken cancellationToken
    )
    {
        var session = client.Session;
        var outputs = await ReadLastOutputsAsync(client, verdict.Rollouts, cancellationToken);
        var instances =
            session.Caller.IsProgram && SummaryText.IsAbridged(state)
                ? await ReadAllAsync(client, watched, cancellationToken)
                : state.Instances;
        WarnOfEmptyServices(session, state);
        session.Warn(verdict.IsDone ? state.LostNodes : "");
        // A drain or a rebalance watches the services of others.
        if (verdict.IsDone && watched.List.Length + watched.Service.Length > 0)
            WarnOfSharedNodes(client, state);
        var failedJob = default(FailedJobJson);
        if (verdict.FailedRun is var (job, run))
        {
            var output = await RolloutText.ReadLastOutputAsync(
                client,
                job,
                run.FailedNode,
                run.FailedId,
                cancellationToken
            );
            failedJob = new(job, run.Number, run.Failure, output);
        }
        return new(state, verdict, [.. verdict.Rollouts.Zip(outputs)], instances) { FailedJob = failedJob };
    }

    private static async Task<(PlacementState, WaitVerdict)> WaitAsync(
        PlacementClient client,
        long revision,
        WaitChoice wait,
        StateRequest watched,
        Func<PlacementState, WaitVerdict> judge,
        CancellationToken cancellationToken
    )
    {
        using var progress = client.Session.StartProgress();
        var limit = wait.Limit;
        var (sinceProgress, sinceProblem, seen) = (Stopwatch.StartNew(), new Stopwatch(), new HashSet<string>());
        var waited = Stopwatch.StartNew();
        var request = new StateRequest(watched);
        // A drain waits for all instances of its node, and a node has at most a thousand.
        request.SummarizeAbove = watched.Node.Length > 0 ? int.MaxValue : SummaryText.MaxInstances;
        request.KeepUnsettled = true;
        for (var pause = TimeSpan.Zero; ; await Task.Delay(pause, cancellationToken))
        {
            var look = Stopwatch.StartNew();
            var state = await LookAsync(client, request, cancellationToken);
            pause = LookPace.PauseAfter(waited.Elapsed, look.Elapsed, state);
            var obstacle = state.Unavailable + state.Holding;
            var hindrance = state.Hold is { } hold
                ? $"The scheduler is on hold. {hold.Reason} See 'crux hold'."
                : state.StoreProblem;
            var verdict =
                obstacle.Length > 0 || state.Revision < revision
                    ? new WaitVerdict(false, "waiting for the scheduler")
                    : judge(state);
            // Only an operator ends this hold, so to wait on would hide what has to be done.
            if (!verdict.IsDone && state.Hold is { UntilUnixMs: 0 } && WaitVerdict.IsHeld(state))
                verdict = verdict with { MayPass = true, Problem = hindrance };
            if (verdict.Problem is null)
                sinceProblem.Reset();
            else
                sinceProblem.Start();
            if (
                verdict.IsDone
                || (verdict.Problem is not null && (!verdict.MayPass || sinceProblem.Elapsed > Tolerance))
            )
                return (state, verdict);
            if (seen.Add(verdict.Progress) || (verdict.HasOwnDeadline && wait.GivenLimit is null))
                sinceProgress.Restart();
            if (sinceProgress.Elapsed > limit)
            {
                var cause = verdict.Problem
                    ?? ((obstacle + hindrance).Length > 0 ? obstacle + hindrance : WaitVerdict.Stall(state));
                var problem = $"No progress for {SpanText.Brief(limit)}: {Shorten(verdict.Progress)}. {cause}";
                return (state, verdict with { Problem = problem });
            }
            var showsLadders = progress.HasRoomForLines && verdict.HasOwnDeadline && verdict.Rollouts.Count > 0;
            progress.ShowLines(showsLadders ? verdict.Rollouts.SelectMany(RolloutText.Ladder) : []);
            if (!showsLadders)
                progress.Show(RolloutText.WithWaits(verdict.Progress, verdict.Rollouts));
        }
    }

    private static void WarnOfEmptyServices(Session session, PlacementState state)
    {
        var empty = state
            .Services.Where(service => service is { Wanted: 0, Job: null, Load: not { Asleep: true } })
            .ToList();
        var shown = session.Caller.IsProgram ? empty.Count : MaxServicesShown;
        foreach (var service in empty.Take(shown))
            session.Warn(
                $"{service.Name} has no instance, because its count is 0 or its set has no node. See 'crux why {service.Name}'."
            );
        if (empty.Count > shown)
            session.Warn(
                $"The same holds for {PlacementText.Count(empty.Count - shown, "more service")}. See 'crux ps'."
            );
    }

    private static void WarnOfSharedNodes(PlacementClient client, PlacementState state)
    {
        var names = state.Services.Where(service => service.CanSpread).Select(service => service.Name).ToList();
        if (names.Count == 0 || state.Rebalancing)
            return;
        var advice =
            client.Node.Horde.Length == 0
                ? "'crux rebalance' spreads them."
                : "An operator of the flock can spread them with 'crux rebalance'.";
        client.Session.Warn(
            $"Instances of {PlacementText.Names(names)} share a node, while another node has none. {advice}"
        );
    }

    // A few at a time, because each may need a connection to another node.
    private static async Task<List<string>> ReadLastOutputsAsync(
        PlacementClient client,
        IEnumerable<ServiceState> services,
        CancellationToken cancellationToken
    )
    {
        List<string> outputs = [];
        foreach (var batch in services.Chunk(MaxServicesShown))
            outputs.AddRange(
                await Task.WhenAll(batch.Select(it => RolloutText.ReadLastOutputAsync(client, it, cancellationToken)))
            );
        return outputs;
    }

    // The line of a list with hundreds of rollouts has a part for each.
    private static string Shorten(string progress) =>
        progress.Split("; ") is { Length: > MaxServicesShown } parts
            ? $"{string.Join("; ", parts.Take(MaxServicesShown))}; and {parts.Length - MaxServicesShown} more"
            : progress;

    // The verdict stands, whatever this later look finds.
    private static async Task<IList<InstanceState>> ReadAllAsync(
        PlacementClient client,
        StateRequest watched,
        CancellationToken cancellationToken
    )
    {
        var state = await LookAsync(client, watched, cancellationToken);
        if (state.Unavailable + state.Holding is { Length: > 0 } obstacle)
            client.Session.Warn($"The list of instances is not complete. {obstacle}");
        return state.Instances;
    }

    public static async Task<PlacementState> LookAsync(
        PlacementClient client,
        StateRequest watched,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await client.GetStateAsync(watched, cancellationToken);
        }
        catch (RpcException lost)
            when (!OperatorOrders.IsRefusal(lost.StatusCode) && !cancellationToken.IsCancellationRequested)
        {
            return new PlacementState
            {
                Unavailable = lost.StatusCode == StatusCode.Aborted ? lost.Status.Detail : NodeIsGone,
            };
        }
    }
}
