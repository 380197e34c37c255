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
    private const string NodeIsGone = "The node that was asked does not answer any more.";

    /// <summary>The final text only counts further rollouts and warnings. The rollouts that failed come first.</summary>
    private const int MaxServicesShown = 20;

    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(2);

    /// <summary>How long a problem that may pass by itself is given to do so.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(3);

    private readonly Option<bool> _wait = new("--wait")
    {
        Description = $"Wait until {until}; exit with 1 and the reason if that fails",
    };

    private readonly Option<bool> _force = new("--force") { Description = "Don't wait for the approval of envoys" };

    private readonly Option<TimeSpan?> _limit = new("--wait-timeout")
    {
        Description =
            "Stop waiting after this long without progress; implies --wait. Default: 2m, or an update's deadline",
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

    /// <summary>Says what was changed, waits if <paramref name="waits"/>, and gives the answer.</summary>
    /// <param name="done">The sentence that says what was changed.</param>
    /// <param name="watched">The part of proctor's state that <paramref name="judge"/> needs.</param>
    /// <param name="confirm">Waits for what proctor does not know, once its own part is done.</param>
    public async Task<int> FinishAsync(
        PlacementClient client,
        IntentReply reply,
        string done,
        bool waits,
        StateRequest watched,
        Func<PlacementState, WaitVerdict> judge,
        CancellationToken cancellationToken,
        Func<WaitVerdict, Task<WaitVerdict>>? confirm = null
    )
    {
        var run = client.Run;
        if (run.Parsed.GetValue(_force))
            await client.Calls.ForceAsync(watched, client.Options(cancellationToken));
        run.Answer(
            () => new ChangeJson(reply.Changed, reply.Revision, Done: false, []),
            terminal => terminal.Out.WriteLine(new Cell(done).Text)
        );
        foreach (var warning in reply.Warnings)
            run.Warn(warning);
        if (!waits)
        {
            var least = new StateRequest { OnlySummary = true, OnlyRefusal = true };
            PlacementText.WarnOfProctor(run, await LookAsync(client, least, cancellationToken));
            return ExitCode.Ok;
        }
        try
        {
            var (state, verdict) = await WaitAsync(client, reply.Revision, watched, judge, cancellationToken);
            if (verdict.IsDone && confirm is not null)
                verdict = await confirm(verdict);
            var rollouts = verdict
                .Rollouts.Zip(await ReadLastOutputsAsync(client, verdict.Rollouts, cancellationToken))
                .ToList();
            var instances =
                run.IsJson && SummaryText.IsAbridged(state)
                    ? await ReadAllAsync(client, watched, cancellationToken)
                    : state.Instances;
            ChangeJson JsonOf() =>
                new(reply.Changed, reply.Revision, verdict.IsDone, InstanceJson.Of(instances))
                {
                    Updates = rollouts.ConvertAll(it => UpdateJson.Of(it.First, it.Second)),
                };
            run.Answer(JsonOf, terminal =>
            {
                var failedFirst = rollouts.OrderBy(it => it.First.Rollout.Summary.Reason.Length == 0);
                foreach (var (service, output) in failedFirst.Take(MaxServicesShown))
                    RolloutText.Write(terminal, service, output);
                if (rollouts.Count > MaxServicesShown)
                    terminal.Out.WriteLine(
                        $"'crux update status' shows the other {rollouts.Count - MaxServicesShown} updates."
                    );
                if (verdict.ShowsInstances)
                    WriteInstances(terminal, state);
                if (verdict.Crashed is { } crashed)
                    PlacementText.WriteLastExit(terminal.Error, crashed);
                if (verdict.IsDone)
                    terminal.Out.WriteLine($"Done: {verdict.Progress}.");
            });
            WarnOfEmptyServices(run, state);
            run.Warn(verdict.IsDone ? state.LostNodes : "");
            // A drain or a rebalance watches the services of others.
            if (verdict.IsDone && watched.List.Length + watched.Service.Length > 0)
                WarnOfSharedNodes(client, state);
            return verdict.IsDone ? ExitCode.Ok : run.Fail(ExitCode.No, verdict.Problem!);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(
                ExitCode.Interrupted,
                "Only the waiting was interrupted; the change stands. Follow it with 'crux ps' or 'crux update status'."
            );
        }
    }

    private async Task<(PlacementState, WaitVerdict)> WaitAsync(
        PlacementClient client,
        long revision,
        StateRequest watched,
        Func<PlacementState, WaitVerdict> judge,
        CancellationToken cancellationToken
    )
    {
        using var progress = new ProgressLine(client.Run.Terminal);
        using var ladders = new LiveLines(client.Run.Terminal);
        var limit = client.Run.Parsed.GetValue(_limit) ?? DefaultLimit;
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
                ? $"Proctor is on hold. {hold.Reason} See 'crux hold'."
                : state.StoreProblem;
            var verdict =
                obstacle.Length > 0 || state.Revision < revision
                    ? new WaitVerdict(false, "waiting for proctor")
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
            if (seen.Add(verdict.Progress) || (verdict.HasOwnDeadline && client.Run.Parsed.GetValue(_limit) is null))
                sinceProgress.Restart();
            if (sinceProgress.Elapsed > limit)
            {
                var cause = verdict.Problem
                    ?? ((obstacle + hindrance).Length > 0 ? obstacle + hindrance : WaitVerdict.Stall(state));
                var problem = $"No progress for {SpanText.Brief(limit)}: {Shorten(verdict.Progress)}. {cause}";
                return (state, verdict with { Problem = problem });
            }
            var showsLadders = ladders.IsPossible && verdict.HasOwnDeadline && verdict.Rollouts.Count > 0;
            ladders.Show(showsLadders ? verdict.Rollouts.SelectMany(RolloutText.Ladder) : []);
            if (!showsLadders)
                progress.Show(
                    string.Join(
                        "; ",
                        verdict
                            .Rollouts.Select(service => service.Rollout.WaitsFor)
                            .Where(text => text.Length > 0)
                            .Prepend(verdict.Progress)
                    )
                );
        }
    }

    private static void WarnOfEmptyServices(CommandRun run, PlacementState state)
    {
        var empty = state.Services.Where(service => service is { Wanted: 0, Job: null }).ToList();
        var shown = run.IsJson ? empty.Count : MaxServicesShown;
        foreach (var service in empty.Take(shown))
            run.Warn(
                $"{service.Name} has no instance, because its count is 0 or its set has no node. See 'crux why {service.Name}'."
            );
        if (empty.Count > shown)
            run.Warn($"The same holds for {PlacementText.Count(empty.Count - shown, "more service")}. See 'crux ps'.");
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
        client.Run.Warn(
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

    private static void WriteInstances(Terminal terminal, PlacementState state)
    {
        if (SummaryText.IsAbridged(state))
        {
            SummaryText.Write(terminal, state);
            terminal.Out.WriteLine("'crux ps NAME' lists the instances of a service.");
        }
        else if (state.Instances.Count > 0)
        {
            PlacementText.WriteInstances(terminal, state.Instances);
        }
    }

    // The verdict stands, whatever this later look finds.
    private static async Task<IList<InstanceState>> ReadAllAsync(
        PlacementClient client,
        StateRequest watched,
        CancellationToken cancellationToken
    )
    {
        var state = await LookAsync(client, watched, cancellationToken);
        if (state.Unavailable + state.Holding is { Length: > 0 } obstacle)
            client.Run.Warn($"The list of instances is not complete. {obstacle}");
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
