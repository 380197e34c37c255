using System.CommandLine;
using System.Diagnostics;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Cli.Placement;

/// <summary>The options <c>--wait</c> and <c>--wait-timeout</c>, and the end of each command that changes intent.</summary>
/// <param name="mayForce">Whether the command also has <c>--force</c>.</param>
internal sealed class Waiting(string until, bool mayForce = false)
{
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(2), LookPeriod = TimeSpan.FromMilliseconds(150);

    /// <summary>How long a problem that may pass by itself is given to do so.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(3);

    private readonly Option<bool> _wait = new("--wait") { Description = $"Wait until {until}; exit with 1 and the reason if that fails" };

    private readonly Option<bool> _force = new("--force") { Description = "Don't wait for the approval of envoys" };

    private readonly Option<TimeSpan?> _limit = new("--wait-timeout")
    {
        Description = "Stop waiting after this long without progress; implies --wait. Default: 2m, or an update's deadline",
        HelpName = "TIME",
        CustomParser = result =>
        {
            if (!DurationText.TryParse(result.Tokens.Single().Value, out var limit, out var problem))
                result.AddError(problem);
            return limit;
        },
    };

    public void AddTo(Command command)
    {
        command.Add(_wait);
        command.Add(_limit);
        if (mayForce)
            command.Add(_force);
    }

    public bool IsAsked(CommandRun run) => run.Parsed.GetValue(_wait) || run.Parsed.GetValue(_limit) is not null;

    /// <summary>The limit without progress; null if the command does not wait.</summary>
    public TimeSpan? LimitOf(CommandRun run) => IsAsked(run) ? run.Parsed.GetValue(_limit) ?? DefaultLimit : null;

    /// <summary>Gives proctor a moment to look at a change, and ends the command if it refuses it.</summary>
    public static async Task DemandTakenAsync(PlacementClient client, IntentReply reply, StateRequest watched, CancellationToken cancellationToken)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Tolerance; await Task.Delay(LookPeriod / 3, cancellationToken))
        {
            var state = await LookAsync(client, watched, cancellationToken);
            if (state.Revision >= reply.Revision && state.Services.Select(RolloutText.Refusal).FirstOrDefault(text => text is not null) is { } refusal)
                throw new Failure(ExitCode.No, refusal);
            if (state.Revision >= reply.Revision || (state.Unavailable + state.Holding + state.StoreProblem).Length > 0)
                return;
        }
    }

    /// <summary>Says what was changed, waits if <paramref name="waits"/>, and gives the answer.</summary>
    /// <param name="done">The sentence that says what was changed.</param>
    /// <param name="watched">The part of proctor's state that <paramref name="judge"/> needs.</param>
    public async Task<int> FinishAsync(
        PlacementClient client, IntentReply reply, string done, bool waits, StateRequest watched, Func<PlacementState, WaitVerdict> judge, CancellationToken cancellationToken)
    {
        var run = client.Run;
        if (run.Parsed.GetValue(_force))
            await client.Calls.ForceAsync(watched, client.Options(cancellationToken));
        run.Answer(() => new ChangeJson(reply.Changed, reply.Revision, Done: false, []), terminal => terminal.Out.WriteLine(new Cell(done).Text));
        foreach (var warning in reply.Warnings)
            run.Warn(warning);
        if (!waits)
        {
            PlacementText.WarnOfProctor(
                run, await LookAsync(client, new StateRequest { OnlySummary = true, Service = "-" }, cancellationToken));
            return ExitCode.Ok;
        }
        try
        {
            var (state, verdict) = await WaitAsync(client, reply.Revision, watched, judge, cancellationToken);
            var rollouts = verdict.Rollouts.Zip(await Task.WhenAll(verdict.Rollouts.Select(service => RolloutText.ReadLastOutputAsync(client, service, cancellationToken)))).ToList();
            run.Answer(() => new ChangeJson(reply.Changed, reply.Revision, verdict.IsDone, InstanceJson.Of(state.Instances)) { Updates = rollouts.ConvertAll(it => UpdateJson.Of(it.First, it.Second)) }, terminal =>
            {
                rollouts.ForEach(it => RolloutText.Write(terminal, it.First, it.Second));
                if (state.Instances.Count > 0 && verdict.ShowsInstances)
                    PlacementText.WriteInstances(terminal, state.Instances);
                if (verdict.Crashed is { } crashed)
                    PlacementText.WriteLastExit(terminal.Error, crashed);
                if (verdict.IsDone)
                    terminal.Out.WriteLine($"Done: {verdict.Progress}.");
            });
            foreach (var service in state.Services.Where(service => service is { Wanted: 0, Job: null }))
                run.Warn($"{service.Name} has no instance, because its count is 0 or its set has no node. See 'crux why {service.Name}'.");
            return verdict.IsDone ? ExitCode.Ok : run.Fail(ExitCode.No, verdict.Problem!);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(ExitCode.Interrupted, "Only the waiting was interrupted; the change stands. Follow it with 'crux ps' or 'crux update status'.");
        }
    }

    private async Task<(PlacementState, WaitVerdict)> WaitAsync(PlacementClient client, long revision, StateRequest watched, Func<PlacementState, WaitVerdict> judge, CancellationToken cancellationToken)
    {
        using var progress = new ProgressLine(client.Run.Terminal);
        using var ladders = new LiveLines(client.Run.Terminal);
        var limit = client.Run.Parsed.GetValue(_limit) ?? DefaultLimit;
        var (sinceProgress, sinceProblem, seen) = (Stopwatch.StartNew(), new Stopwatch(), new HashSet<string>());
        for (; ; await Task.Delay(LookPeriod, cancellationToken))
        {
            var state = await LookAsync(client, watched, cancellationToken);
            var obstacle = state.Unavailable + state.Holding;
            var hindrance = state.Hold is { } hold ? $"Proctor is on hold. {hold.Reason} See 'crux hold'." : state.StoreProblem;
            var verdict = obstacle.Length > 0 || state.Revision < revision ? new WaitVerdict(false, "waiting for proctor") : judge(state);
            // Only an operator ends this hold, so to wait on would hide what has to be done.
            if (!verdict.IsDone && state.Hold is { UntilUnixMs: 0 } && WaitVerdict.IsHeld(state))
                verdict = verdict with { MayPass = true, Problem = hindrance };
            if (verdict.Problem is null)
                sinceProblem.Reset();
            else
                sinceProblem.Start();
            if (verdict.IsDone || (verdict.Problem is not null && (!verdict.MayPass || sinceProblem.Elapsed > Tolerance)))
                return (state, verdict);
            if (seen.Add(verdict.Progress) || (verdict.HasOwnDeadline && client.Run.Parsed.GetValue(_limit) is null))
                sinceProgress.Restart();
            if (sinceProgress.Elapsed > limit)
                return (state, verdict with { Problem = $"No progress for {SpanText.Brief(limit)}: {verdict.Progress}. {verdict.Problem ?? ((obstacle + hindrance).Length > 0 ? obstacle + hindrance : WaitVerdict.Stall(state))}" });
            var showsLadders = ladders.IsPossible && verdict.HasOwnDeadline && verdict.Rollouts.Count > 0;
            ladders.Show(showsLadders ? verdict.Rollouts.SelectMany(RolloutText.Ladder) : []);
            if (!showsLadders)
                progress.Show(string.Join("; ", verdict.Rollouts.Select(service => service.Rollout.WaitsFor).Where(text => text.Length > 0).Prepend(verdict.Progress)));
        }
    }

    private static async Task<PlacementState> LookAsync(PlacementClient client, StateRequest watched, CancellationToken cancellationToken)
    {
        try
        {
            return await client.GetStateAsync(watched, cancellationToken);
        }
        catch (RpcException lost) when (!OperatorOrders.IsRefusal(lost.StatusCode) && !cancellationToken.IsCancellationRequested)
        {
            return new PlacementState { Unavailable = "The node that was asked does not answer any more." };
        }
    }
}
