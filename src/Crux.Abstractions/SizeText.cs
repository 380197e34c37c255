using System.Globalization;

namespace Crux;

/// <summary>Reads sizes and rates. KB and MB are powers of 1,000; KiB, MiB and a bare K or M are powers of 1,024.</summary>
public static class SizeText
{
    private const string Prefixes = "kmgt";

    /// <summary>The bytes of a size such as <c>20GiB</c>; null if it is none.</summary>
    /// <param name="isBinary">Whether KB and MB are powers of 1,024 too, as they are for Docker.</param>
    public static long? ParseBytes(string? text, bool isBinary = false)
    {
        text = text?.Trim().ToLowerInvariant() ?? "";
        var digits = text.TakeWhile(letter => char.IsAsciiDigit(letter) || letter == '.').Count();
        double? factor = text[digits..].TrimStart() switch
        {
            "" or "b" => 1,
            [var prefix, .. var rest]
                when Prefixes.IndexOf(prefix, StringComparison.Ordinal) + 1 is > 0 and var power
                    && rest is "" or "i" or "ib" or "b" => Math.Pow(rest == "b" && !isBinary ? 1000 : 1024, power),
            _ => null,
        };
        return
            double.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out var number)
            && number * factor is < long.MaxValue / 2 and var bytes
            ? (long)bytes
            : null;
    }

    /// <summary>The bytes per second of a rate such as <c>50MB/s</c> or <c>200Mbit</c>; null if it is none.</summary>
    public static long? ParseBytesPerSecond(string? text)
    {
        text = text?.Trim().ToLowerInvariant() ?? "";
        text = text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text;
        return text.EndsWith("bit", StringComparison.Ordinal) ? ParseBytes(text[..^2]) / 8 : ParseBytes(text);
    }
}
