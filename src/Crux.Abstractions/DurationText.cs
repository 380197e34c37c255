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

    private static bool TryParseUnits(string text, out TimeSpan duration)
    {
        duration = TimeSpan.Zero;
        var rest = text.AsSpan();
        while (!rest.IsEmpty)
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
                return false;
            rest = rest[digits..];
            var next = rest.IndexOfAnyInRange('0', '9');
            var unit = next < 0 ? rest : rest[..next];
            if (
                LengthOf(unit.Trim().ToString()) is not { } length
                || duration.TotalDays + (number * length.TotalDays) > MaxDays
            )
                return false;
            duration += number * length;
            rest = rest[unit.Length..];
        }
        return text.Length > 0;
    }

    private static TimeSpan? LengthOf(string unit) =>
        unit.ToLowerInvariant() switch
        {
            "ms" => TimeSpan.FromMilliseconds(1),
            "s" => TimeSpan.FromSeconds(1),
            "m" => TimeSpan.FromMinutes(1),
            "h" => TimeSpan.FromHours(1),
            "d" => TimeSpan.FromDays(1),
            _ => null,
        };
}
