using System.Text.Json.Serialization;

namespace Crux.Bench.Flock;

/// <summary>One run, as it is kept from one bench to the next.</summary>
/// <param name="Code">What ran: runs of other code say nothing of this.</param>
/// <param name="Batch">The scenario, its size and its loss.</param>
/// <param name="Seed">The seed.</param>
/// <param name="WallSeconds">Real time.</param>
/// <param name="NodeSeconds">Machines times virtual time.</param>
/// <param name="Figures">What was measured, by name; null where a run never had it.</param>
/// <param name="Broken">Invariants that did not hold.</param>
/// <param name="Failed">Expectations of the scenario's file that did not hold.</param>
/// <param name="Trace">The hash of its history; null in ledgers of before it was kept.</param>
/// <param name="RanUnder">The sources that truly ran, where later ones have adopted it: see <see cref="CarryOver"/>.</param>
/// <param name="Checkers">What judged it; null in ledgers of before that was kept. See <see cref="CodeIdentity.OfCheckers"/>.</param>
/// <param name="RanOn">The processors whose real time it took; null in ledgers of before that was kept.</param>
/// <param name="StolenPercent">What a hypervisor gave to others of their time meanwhile; null in ledgers of before that was kept.</param>
internal sealed record SavedRun(
    string Code, string Batch, ulong Seed, double WallSeconds, double NodeSeconds, SortedDictionary<string, double?> Figures, IReadOnlyList<string> Broken, IReadOnlyList<string> Failed,
    string? Trace = null, string? RanUnder = null, string? Checkers = null, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? RanOn = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? StolenPercent = null)
{
    /// <summary>What it is called among the <see cref="CarryOver.Sample"/>.</summary>
    public string Name() => FormattableString.Invariant($"{Batch} seed {Seed}");
}
