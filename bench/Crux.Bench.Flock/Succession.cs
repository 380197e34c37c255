using System.Diagnostics;
using Crux.Machines;
using static System.FormattableString;

namespace Crux.Bench.Flock;

/// <summary>
/// Carries the runs of one former code over to code that only became faster. Some of them run again, the cheapest of each scenario first and then
/// others by chance, as far as the time goes; those of a scenario are adopted where every trace hash, every figure and every breach is what it was.
/// </summary>
internal sealed class Succession(IReadOnlyList<Batch> batches, Ledger ledger, string code, string sources, TimeSpan budget)
{
    /// <summary>Runs of one scenario that run again, at most; and for how long, but for the first two.</summary>
    private const int MostOfOne = 50;

    /// <inheritdoc cref="MostOfOne"/>
    private static readonly TimeSpan LongestOfOne = TimeSpan.FromSeconds(10);

    private readonly Stopwatch _wall = Stopwatch.StartNew();
    private readonly List<string> _equal = [];
    private readonly HashSet<Batch> _unfinished = [];
    private readonly SortedSet<string> _changed = new(ledger.ChangedSince(code), StringComparer.Ordinal);

    /// <summary>Does it.</summary>
    /// <param name="rerun">Runs a seed again; null where it did not come to its end in time.</param>
    /// <param name="tell">Hears what comes of it, line by line.</param>
    /// <returns>Whether they were adopted.</returns>
    /// <exception cref="OperationCanceledException">Somebody gave up; nothing is adopted.</exception>
    public bool Carry(Func<Batch, ulong, TimeSpan, SavedRun?> rerun, Action<string> tell)
    {
        var former = batches.Select(batch => (Batch: batch, Runs: ledger.FormerOf(batch, code))).Where(it => it.Runs.Count > 0).ToList();
        if (former.Count == 0)
        {
            tell($"There is nothing to carry over from {code}: no runs whose trace was kept, of scenarios as they are now, in seeds that this code lacks.");
            return false;
        }
        foreach (var (batch, run) in SampleOf(former))
        {
            if (_changed.Contains(batch.Key) || _wall.Elapsed + TimeSpan.FromSeconds(run.WallSeconds) > budget)
                continue;
            if (rerun(batch, run.Seed, budget - _wall.Elapsed) is not { } again)
            {
                tell($"{run.Name()}: given up, though it had the time that it took then. Its scenario waits for a larger --budget.");
                _unfinished.Add(batch);
                continue;
            }
            if (Difference(run, again) is { } difference)
            {
                tell($"{run.Name()}: {difference}. This code makes other histories of that scenario than {code}: its runs stay behind.");
                _changed.Add(batch.Key);
                // Else the next attempt might draw other seeds, and know nothing of this one.
                ledger.Add(again);
                continue;
            }
            tell($"{run.Name()}: the same, {run.WallSeconds} s then and {again.WallSeconds} s now");
            _equal.Add(run.Name());
        }
        // Where one scenario has changed, now or when some of these runs were carried over before, another may have: only what was looked at is adopted.
        var differs = _changed.Count > 0 || ledger.Differs(code);
        var adopted = former.Where(it => !_changed.Contains(it.Batch.Key) && !_unfinished.Contains(it.Batch) && (!differs || IsSampled(it.Runs))).ToList();
        if (_equal.Count == 0 || adopted.Count == 0)
        {
            tell(former.Exists(it => _changed.Contains(it.Batch.Key)) ? "Nothing is carried over." : Invariant($"The shortest run took longer than the budget of {budget.TotalMinutes:0.##} min: nothing is carried over. Give it more with --budget."));
            return false;
        }
        var runs = adopted.SelectMany(it => it.Runs).ToList();
        var unsampled = adopted.Where(it => !IsSampled(it.Runs)).Select(it => it.Batch.Key).ToList();
        ledger.Adopt(new CarryOver(code, sources, runs.Count, [.. _equal.Where(name => runs.Exists(run => run.Name() == name))], unsampled, [.. _changed], sources), runs);
        tell(Invariant($"{_equal.Count} runs were the same again: {runs.Count} runs are carried over from {code}{(unsampled.Count == 0 ? "" : $"; without a look at {string.Join(", ", unsampled)}")}."));
        if (adopted.Count < former.Count)
            tell($"Not carried over: {string.Join(", ", former.Except(adopted).Select(it => it.Batch.Key))}.");
        return true;
    }

    private bool IsSampled(IReadOnlyList<SavedRun> runs) => runs.Any(run => _equal.Contains(run.Name()));

    /// <summary>What tells two runs of one seed apart; null where nothing does but real time.</summary>
    public static string? Difference(SavedRun then, SavedRun now)
    {
        if (then.Trace != now.Trace)
            return $"trace {now.Trace}, which was {then.Trace}";
        foreach (var (name, figure) in then.Figures)
        {
            if (!Targets.OfRealTime.Contains(name) && now.Figures.TryGetValue(name, out var its) && its != figure)
                return Invariant($"{name} is {its?.ToString() ?? "nothing"}, and was {figure?.ToString() ?? "nothing"}");
        }
        return then.NodeSeconds != now.NodeSeconds || !then.Broken.SequenceEqual(now.Broken) || !then.Failed.SequenceEqual(now.Failed)
            ? "it broke or missed something else, or ended at another time" : null;
    }

    // One of each scenario first, cheapest first, and then more of each.
    private IEnumerable<(Batch Batch, SavedRun Run)> SampleOf(List<(Batch Batch, IReadOnlyList<SavedRun> Runs)> former) =>
        from it in former
        from candidate in SampleOf(it.Runs).Select((run, rank) => (it.Batch, Run: run, Rank: rank))
        orderby candidate.Rank, candidate.Run.WallSeconds
        select (candidate.Batch, candidate.Run);

    // The cheapest is the one in which least happened: alone it would meet least of what has changed.
    private IEnumerable<SavedRun> SampleOf(IReadOnlyList<SavedRun> runs)
    {
        var cheapest = runs.MinBy(run => run.WallSeconds)!;
        var (count, spent, chance) = (1, 0.0, sources.Aggregate(0UL, static (mix, letter) => Mix.Two(mix, letter)));
        yield return cheapest;
        foreach (var run in runs.Where(run => run != cheapest).OrderBy(run => Mix.Two(run.Seed, chance)))
        {
            spent += run.WallSeconds;
            if (++count > 2 && (count > MostOfOne || spent > LongestOfOne.TotalSeconds))
                yield break;
            yield return run;
        }
    }
}
