using System.Globalization;

namespace Crux.Daemon.Run;

/// <summary>A period as flags and settings write it. Left to itself .NET takes a bare 5 for five days, and 24:00:00 for twenty-four.</summary>
internal static class PeriodText
{
    public const string Form = $"write {DurationText.InWords}.";

    public static bool TryParse(string text, out TimeSpan span) =>
        DurationText.TryParse(text, out span, out _)
        // Earlier versions also took hours and minutes alone, 12:00.
        || (TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out span) && text.Contains(':', StringComparison.Ordinal));
}
