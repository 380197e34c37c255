using System.Globalization;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Reads the numbers, durations and sizes of Compose, and writes those of khan.</summary>
internal static class Units
{
    private const double MaxMilliseconds = 1e18;

    public static int Whole(Node value, string key) =>
        int.TryParse(value.AsText(key), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw value.Wrong(key, "a whole number");

    public static double Number(Node value, string key) =>
        double.TryParse(value.AsText(key), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number)
            ? number
            : throw value.Wrong(key, "a number, such as 0.5");

    public static long Milliseconds(Node value, string key)
    {
        var text = value.AsText(key);
        if (text == "0")
            return 0;
        return Crux.DurationText.SumMilliseconds(text, MillisecondsOf) is < MaxMilliseconds and var sum
            ? (long)Math.Ceiling(Math.Round(sum, 6))
            : throw value.Wrong(key, "a duration, such as 30s or 1m30s");
    }

    public static long Bytes(Node value, string key) =>
        Crux.SizeText.ParseBytes(value.AsText(key), isBinary: true)
        ?? throw value.Wrong(key, "a size, such as 512m or 2g");

    public static string DurationText(long milliseconds) =>
        milliseconds % 1_000 != 0 ? $"{milliseconds}ms"
        : milliseconds % 60_000 != 0 || milliseconds == 0 ? $"{milliseconds / 1_000}s"
        : $"{milliseconds / 60_000}m";

    /// <summary>Rounded up to whole KiB.</summary>
    public static string SizeText(long bytes) =>
        bytes % (1 << 30) == 0 ? $"{bytes >> 30}GiB"
        : bytes % (1 << 20) == 0 ? $"{bytes >> 20}MiB"
        : $"{(bytes + 1023) >> 10}KiB";

    // Compose has Go's units, and days and weeks.
    private static double? MillisecondsOf(string unit) =>
        unit switch
        {
            "ns" => 1e-6,
            "us" or "µs" => 1e-3,
            "ms" => 1,
            "s" => 1e3,
            "m" => 60e3,
            "h" => 3_600e3,
            "d" => 86_400e3,
            "w" => 604_800e3,
            _ => null,
        };
}
