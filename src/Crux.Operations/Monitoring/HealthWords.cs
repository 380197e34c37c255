using Crux.Protos;

namespace Crux.Operations.Monitoring;

/// <summary>The availability history in the words that tables and JSON share.</summary>
public static class HealthWords
{
    private const string Version = "version";

    /// <summary>What a line can be about, as JSON has it. There a version is an <c>instance</c>.</summary>
    private static readonly string[] Levels = ["place", "instance", "service", "node", "group"];

    /// <summary>What <c>--by</c> takes: also the word that JSON has for a version.</summary>
    public static IReadOnlyList<string> Choices { get; } = ["place", Version, "service", "node", "group", "instance"];

    public static HealthLevel LevelOf(string word) =>
        word == Version ? HealthLevel.Instance : (HealthLevel)(Array.IndexOf(Levels, word) + 1);

    public static string HeadingOf(HealthLevel level) =>
        (level == HealthLevel.Instance ? Version : Of(level)).ToUpperInvariant();

    public static string Of(HealthLevel level) =>
        level is >= HealthLevel.Place and <= HealthLevel.Group ? Levels[(int)level - 1] : "unknown";

    public static string Of(HealthState state) =>
        state switch
        {
            HealthState.Up => "up",
            HealthState.Draining => "draining",
            HealthState.Down => "down",
            HealthState.Left => "left",
            _ => "unknown",
        };

    /// <summary>The part of the time that it was up, of the time in which it was missed when it was not; null where there was none.</summary>
    public static double? Available(HealthTally tally)
    {
        // Draining is part of an orderly stop, so it counts no more than the time after it. Time without a record is no downtime.
        var expected = tally.UpMs + tally.DownMs;
        return expected == 0 ? null : (double)tally.UpMs / expected;
    }
}
