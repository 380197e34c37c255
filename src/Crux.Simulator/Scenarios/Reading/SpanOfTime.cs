using System.Globalization;

namespace Crux.Simulator.Scenarios.Reading;

/// <summary>Durations as people write them: <c>0.2ms</c>, <c>5s</c>, <c>3m</c>, <c>24h</c>.</summary>
internal static class SpanOfTime
{
    public const string InWords = "a duration such as \"200us\", \"0.2ms\", \"5s\", \"3m\" or \"24h\"";

    private static readonly TimeSpan Longest = TimeSpan.FromDays(366);

    public static bool TryParse(string text, out TimeSpan span)
    {
        // Only scenarios need microseconds.
        var isMicro = text.EndsWith("us", StringComparison.Ordinal) && text.Count(char.IsAsciiLetter) == 2;
        if (!DurationText.TryParse(isMicro ? $"{text[..^2]}ms" : text, out span, out _))
            return false;
        span = isMicro ? span / 1000 : span;
        return span <= Longest;
    }

    public static string Text(TimeSpan span)
    {
        var (unit, ticks) = span.Ticks switch
        {
            0 => ("s", TimeSpan.TicksPerSecond),
            < TimeSpan.TicksPerMillisecond / 10 => ("us", TimeSpan.TicksPerMicrosecond),
            < TimeSpan.TicksPerSecond => ("ms", TimeSpan.TicksPerMillisecond),
            < TimeSpan.TicksPerHour => ("s", TimeSpan.TicksPerSecond),
            _ => ("h", (double)TimeSpan.TicksPerHour),
        };
        return (span.Ticks / (double)ticks).ToString("0.###", CultureInfo.InvariantCulture) + unit;
    }
}
