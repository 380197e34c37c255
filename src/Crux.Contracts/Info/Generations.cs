namespace Crux.Contracts.Info;

/// <summary>Each restore begins a generation of the store, whose revisions lie above all earlier ones.</summary>
public static class Generations
{
    /// <summary>From the start of one generation to that of the next.</summary>
    public const long Revisions = 1_000_000;

    /// <summary>The revision that a store of this generation starts at.</summary>
    public static long FirstRevisionOf(long generation) => generation * Revisions;

    /// <summary>The generation in whose range a revision lies. It never falls, not even across a restore.</summary>
    public static long GenerationOf(long revision) => revision / Revisions;
}
