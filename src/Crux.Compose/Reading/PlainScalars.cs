using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Crux.Compose.Reading;

/// <summary>Reads a value without quotes as Compose does, which takes it for a number or a date if it can: <c>1.10</c> becomes <c>1.1</c>.</summary>
internal static class PlainScalars
{
    private const int MaxNumberLength = 100;

    private static readonly Regex Fraction = new(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?\z");
    private static readonly string[] DateFormats =
    [
        "yyyy-M-d",
        "yyyy-M-d H:m:s.FFFFFFF",
        "yyyy-M-d'T'H:m:s.FFFFFFF'Z'",
    ];

    public static Node Read(string text, Place place) =>
        text switch
        {
            "" or "~" or "null" or "Null" or "NULL" => new(place),
            "True" or "TRUE" or "False" or "FALSE" => new(place) { Text = text.ToLowerInvariant() },
            [(>= '0' and <= '9') or '-' or '+' or '.', ..]
                when text.Length <= MaxNumberLength && (Number(text) ?? Date(text)) is { } value => new(place)
            {
                Text = value,
                Written = text,
            },
            _ => new(place) { Text = text },
        };

    private static string? Date(string text) =>
        DateTime.TryParseExact(text, DateFormats, CultureInfo.InvariantCulture, default, out var date)
            ? date.ToString("yyyy-MM-dd HH:mm:ss.FFFFFFF' +0000 UTC'", CultureInfo.InvariantCulture)
            : null;

    private static string? Number(string written)
    {
        var text = written.Replace("_", "", StringComparison.Ordinal);
        if (Whole(text) is { } whole)
            return whole.ToString(CultureInfo.InvariantCulture);
        if (
            !Fraction.IsMatch(text)
            || double.Parse(text, CultureInfo.InvariantCulture) is var value && !double.IsFinite(value)
        )
            return null;
        // The fewest digits that give the same number.
        var shortest = Enumerable
            .Range(0, 17)
            .Select(digits => value.ToString($"0.{new string('#', digits)}e+00", CultureInfo.InvariantCulture))
            .FirstOrDefault(candidate => double.Parse(candidate, CultureInfo.InvariantCulture) == value);
        shortest ??= value.ToString("R", CultureInfo.InvariantCulture).ToLowerInvariant();
        return Math.Abs(value) is 0 or (>= 1e-4 and < 1e6)
            ? value.ToString("R", CultureInfo.InvariantCulture)
            : shortest;
    }

    private static BigInteger? Whole(string text)
    {
        var unsigned = (text is ['-' or '+', ..] ? text[1..] : text).ToLowerInvariant();
        var (radix, digits) = unsigned switch
        {
            ['0', 'x', ..] => (16, unsigned[2..]),
            ['0', 'o', ..] => (8, unsigned[2..]),
            ['0', 'b', ..] => (2, unsigned[2..]),
            ['0', _, ..] => (8, unsigned[1..]),
            _ => (10, unsigned),
        };
        var values = digits.Select(digit => "0123456789abcdef".IndexOf(digit, StringComparison.Ordinal)).ToList();
        if (values.Count == 0 || values.Exists(value => value < 0 || value >= radix))
            return null;
        var number =
            values.Aggregate(BigInteger.Zero, (sum, value) => (sum * radix) + value) * (text[0] == '-' ? -1 : 1);
        return number >= long.MinValue && number <= ulong.MaxValue ? number : null;
    }
}
