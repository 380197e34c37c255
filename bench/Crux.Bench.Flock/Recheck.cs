using static System.FormattableString;

namespace Crux.Bench.Flock;

/// <summary>
/// Adopted runs that are made anew, each in the place of the one that was. They were counted on the strength of a sample (ADR 0030):
/// this tells whether that was right. Where it was not, no adopted run of that scenario counts any more.
/// </summary>
/// <remarks>One call at a time.</remarks>
internal sealed class Recheck(IReadOnlyList<Batch> batches, Ledger ledger)
{
    private readonly Dictionary<string, SavedRun> _adopted = batches.SelectMany(ledger.Of).Where(run => run.RanUnder is not null).ToDictionary(run => run.Name());
    private int _same;

    /// <summary>How many came out otherwise than they were adopted.</summary>
    public int Differing { get; private set; }

    public string Summary => Invariant($"{_same + Differing} adopted runs ran anew: {_same} the same, {Differing} not. {StillAdopted} of these scenarios are still adopted.");

    private int StillAdopted => batches.SelectMany(ledger.Of).Count(run => run.RanUnder is not null);

    /// <summary>Whether this run is to be made anew.</summary>
    public bool Wants(SavedRun run) => _adopted.ContainsKey(run.Name());

    /// <summary>What is to be said of a run that has just ended; null where it is the same as the adopted one, or there was none.</summary>
    public string? Compare(SavedRun run)
    {
        if (!_adopted.Remove(run.Name(), out var adopted))
            return null;
        if (Succession.Difference(adopted, run) is not { } difference)
        {
            _same++;
            return null;
        }
        Differing++;
        ledger.Withdraw(run.Batch);
        return $"{run.Name()}: {difference}. It was adopted wrongly, so no adopted run of that scenario counts any more: let them all run.";
    }
}
