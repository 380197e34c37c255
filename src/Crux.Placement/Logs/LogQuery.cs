namespace Crux.Placement.Logs;

/// <summary>Which lines of an instance a reader wants.</summary>
/// <param name="TailLines">How many of the last earlier lines that pass the other conditions.</param>
public sealed record LogQuery(int TailLines = int.MaxValue)
{
    /// <summary>A regular expression; empty for all lines.</summary>
    public string Pattern { get; init; } = "";

    /// <summary>Both times count as inside. 0 means none.</summary>
    public long SinceUnixMs { get; init; }

    /// <inheritdoc cref="SinceUnixMs"/>
    public long UntilUnixMs { get; init; }

    /// <summary>The launcher's offset at which an earlier reading has ended.</summary>
    public long? From { get; init; }

    public bool Follows { get; init; }

    /// <summary>Whether the reader may see the instance's secrets.</summary>
    public bool ShowsSecrets { get; init; }

    public bool Overlaps(long firstUnixMs, long lastUnixMs) =>
        lastUnixMs >= SinceUnixMs && (UntilUnixMs == 0 || firstUnixMs <= UntilUnixMs);
}
