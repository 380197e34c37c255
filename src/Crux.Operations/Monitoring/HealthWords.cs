using Crux.Protos;

namespace Crux.Operations.Monitoring;

/// <summary>The availability history in the words that tables and JSON share.</summary>
public static class HealthWords
{
    /// <summary>What a line can be about, as <c>--by</c> takes it.</summary>
    public static IReadOnlyList<string> Levels { get; } = ["place", "instance", "service", "node", "group"];

    public static HealthLevel LevelOf(string word) => (HealthLevel)(Levels.ToList().IndexOf(word) + 1);

    public static string Of(HealthLevel level) => level is >= HealthLevel.Place and <= HealthLevel.Group ? Levels[(int)level - 1] : "unknown";

    public static string Of(HealthState state) => state switch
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
