using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Crux;

/// <summary>Reads durations as people type them: <c>30s</c>, <c>1h30m</c>, <c>1.5s</c>, or .NET's <c>00:00:30</c>.</summary>
public static class DurationText
{
    /// <summary>The accepted form, for error messages and help.</summary>
    public const string InWords = "a number with a unit, such as 500ms, 30s, 10m, 1h30m or 1d";

    private const int MaxDays = 1_000;

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789.");

    /// <summary>Parses a duration from zero to 1,000 days. A number without a unit is refused.</summary>
    public static bool TryParse(string? text, out TimeSpan duration, [NotNullWhen(false)] out string? problem)
    {
        var trimmed = (text ?? "").Trim();
        // With one colon, "05:00" could be hours or minutes.
        var read =
            trimmed.Count(c => c == ':') == 2
                ? TimeSpan.TryParseExact(trimmed, "c", CultureInfo.InvariantCulture, out duration)
                : TryParseUnits(trimmed, out duration);
        problem =
            read && duration >= TimeSpan.Zero && duration.TotalDays <= MaxDays
                ? null
                : $"'{text}' is no duration: write {InWords}.";
        return problem is null;
    }

    /// <summary>Adds up numbers with units, such as <c>1h30m</c>; null if the text is not of that form.</summary>
    /// <param name="millisecondsOf">The length of a unit; null for one that is not known.</param>
    public static double? SumMilliseconds(string text, Func<string, double?> millisecondsOf)
    {
        double? sum = null;
        for (var rest = text.AsSpan(); !rest.IsEmpty; )
        {
            var digits = rest.IndexOfAnyExcept(Digits);
            if (
                digits <= 0
                || !double.TryParse(
                    rest[..digits],
                    NumberStyles.AllowDecimalPoint,
                    CultureInfo.InvariantCulture,
                    out var number
                )
            )
                return null;
            rest = rest[digits..];

            var next = rest.IndexOfAny(Digits);
            var unit = next < 0 ? rest : rest[..next];
            if (millisecondsOf(unit.ToString()) is not { } length)
                return null;
            sum = (sum ?? 0) + (number * length);
            rest = rest[unit.Length..];
        }
        return sum;
    }

    private static bool TryParseUnits(string text, out TimeSpan duration)
    {
        var sum = SumMilliseconds(text, MillisecondsOf);
        var isValid = sum <= MaxDays * TimeSpan.MillisecondsPerDay;
        duration = isValid
            ? TimeSpan.FromTicks((long)Math.Round(sum!.Value * TimeSpan.TicksPerMillisecond))
            : TimeSpan.Zero;
        return isValid;
    }

    private static double? MillisecondsOf(string unit) =>
        unit.Trim().ToLowerInvariant() switch
        {
            "ms" => 1,
            "s" => TimeSpan.MillisecondsPerSecond,
            "m" => TimeSpan.MillisecondsPerMinute,
            "h" => TimeSpan.MillisecondsPerHour,
            "d" => TimeSpan.MillisecondsPerDay,
            _ => null,
        };
}
