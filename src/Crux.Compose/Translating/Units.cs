using System.Globalization;
using System.Text.RegularExpressions;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Reads the numbers, durations and sizes of Compose, and writes those of khan.</summary>
internal static class Units
{
    private static readonly Regex Time = new(
        @"^(?:([0-9]{1,9}(?:\.[0-9]{0,9})?|\.[0-9]{1,9})(ns|us|µs|ms|s|m|h|d|w)){1,9}\z"
    );
    private static readonly Regex Size = new(
        @"^([0-9]{1,15}(?:\.[0-9]{0,9})?) ?(?:([kmgt])i?)?b?\z",
        RegexOptions.IgnoreCase
    );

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
        if (value.AsText(key) == "0")
            return 0;
        var match = Time.Match(value.Text!) is { Success: true } found
            ? found
            : throw value.Wrong(key, "a duration, such as 30s or 1m30s");
        var parts = match
            .Groups[1]
            .Captures.Zip(match.Groups[2].Captures, (number, unit) => double.Parse(
                    number.Value,
                    CultureInfo.InvariantCulture
                )
                * unit.Value switch
                {
                    "ns" => 1e-6,
                    "us" or "µs" => 1e-3,
                    "ms" => 1,
                    "s" => 1e3,
                    "m" => 60e3,
                    "h" => 3_600e3,
                    "d" => 86_400e3,
                    _ => 604_800e3,
                });
        return (long)Math.Ceiling(Math.Round(parts.Sum(), 6));
    }

    public static long Bytes(Node value, string key)
    {
        var match = Size.Match(value.AsText(key)) is { Success: true } found
            ? found
            : throw value.Wrong(key, "a size, such as 512m or 2g");
        var power = match.Groups[2].Success
            ? "kmgt".IndexOf(match.Groups[2].Value, StringComparison.OrdinalIgnoreCase) + 1
            : 0;
        return (long)
            Math.Min(
                double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) * Math.Pow(1024, power),
                1L << 60
            );
    }

    public static string DurationText(long milliseconds) =>
        milliseconds % 1_000 != 0 ? $"{milliseconds}ms"
        : milliseconds % 60_000 != 0 || milliseconds == 0 ? $"{milliseconds / 1_000}s"
        : $"{milliseconds / 60_000}m";

    /// <summary>Rounded up to whole KiB.</summary>
    public static string SizeText(long bytes) =>
        bytes % (1 << 30) == 0 ? $"{bytes >> 30}GiB"
        : bytes % (1 << 20) == 0 ? $"{bytes >> 20}MiB"
        : $"{(bytes + 1023) >> 10}KiB";
}
