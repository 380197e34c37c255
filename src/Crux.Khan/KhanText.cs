using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Crux.Khan;

/// <summary>Turns a file as editors save it into the text that the lexer reads.</summary>
public static class KhanText
{
    /// <summary>The largest list.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>Decodes UTF-8, or UTF-16 with a byte order mark, and normalizes the line ends.</summary>
    public static bool TryDecode(
        ReadOnlySpan<byte> bytes,
        [NotNullWhen(true)] out string? text,
        [NotNullWhen(false)] out string? problem
    )
    {
        (text, problem) = (null, null);
        if (bytes.Length > MaxBytes)
        {
            problem = $"it is larger than {MaxBytes / 1024} KiB. Split it into several lists.";
            return false;
        }
        Encoding encoding = bytes switch
        {
            [0xFF, 0xFE, ..] => new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true),
            [0xFE, 0xFF, ..] => new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true),
            _ => new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true),
        };
        try
        {
            text = Normalize(encoding.GetString(bytes));
        }
        catch (DecoderFallbackException invalid)
        {
            problem =
                $"line {bytes[..Math.Clamp(invalid.Index, 0, bytes.Length)].Count((byte)'\n') + 1} is not UTF-8. Save the file as UTF-8.";
            return false;
        }
        if (text.Contains('\0', StringComparison.Ordinal))
            problem =
                "it contains NUL bytes, so it is a binary file or UTF-16 without a byte order mark. Save the list as UTF-8.";
        return problem is null;
    }

    /// <summary>A string literal that stands for exactly <paramref name="text"/>.</summary>
    public static string Quote(string text) =>
        '"'
        + new StringBuilder(text)
            .Replace("\\", "\\\\")
            .Replace("\"", "\\\"")
            .Replace("\n", "\\n")
            .Replace("\r", "\\r")
            .Replace("\t", "\\t")
            .Replace("${", "$${")
            .ToString()
        + '"';

    public static string Normalize(string text) =>
        text.TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>The same length, with nothing that a terminal would act on.</summary>
    internal static string Printable(string text) => string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));
}
