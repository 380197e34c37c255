using System.Globalization;

namespace Crux.Daemon.Run;

/// <summary>A period as flags and settings write it. Left to itself .NET takes a bare 5 for five days, and 24:00:00 for twenty-four.</summary>
internal static class PeriodText
{
    public const string Form = "write hours, minutes and seconds, 12:00:00; from 24 hours on with days before them, 1.00:00:00.";

    public static bool TryParse(string text, out TimeSpan span) =>
        TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out span) && text.Contains(':', StringComparison.Ordinal);
}
