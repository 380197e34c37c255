namespace Crux.Gateway;

/// <summary>How many instances one request or connection tries.</summary>
public static class Attempts
{
    /// <summary>So many are tried, however long each takes to fail.</summary>
    public const int Granted = 4;

    // Many new instances may refuse connections at once, while an older one would serve. A refusal takes almost no time.
    private const int FurtherMs = 2_000;

    /// <param name="elapsedMs">Since the first attempt began.</param>
    public static bool MayFollow(int failed, long elapsedMs) => failed < Granted || elapsedMs < FurtherMs;
}
