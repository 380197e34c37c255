namespace Crux.Ingress.Operations;

/// <summary>The recent share of a route's answers that are server errors. It does no IO.</summary>
/// <param name="At">When the counts were last brought up to date.</param>
internal readonly record struct ErrorShare(double Errors, double Answers, Instant At)
{
    /// <summary>Fewer may be one client at one broken page.</summary>
    private const int MinErrors = 10;

    /// <summary>An answer counts half as much after this time.</summary>
    private static readonly TimeSpan HalfLife = TimeSpan.FromSeconds(30);

    public ErrorShare Add(long errors, long answers, Instant now)
    {
        var weight = Answers > 0 ? Math.Pow(0.5, (now - At) / HalfLife) : 0;
        return new((Errors * weight) + errors, (Answers * weight) + answers, now);
    }

    /// <summary>Whether there have been many errors, and at least as many as other answers.</summary>
    public bool IsHigh(Instant now) => Add(0, 0, now) is { Errors: >= MinErrors } it && 2 * it.Errors >= it.Answers;
}
