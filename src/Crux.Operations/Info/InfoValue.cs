using System.Text.Unicode;
using Google.Protobuf;

namespace Crux.Operations.Info;

/// <summary>Decodes stored values, which can be any bytes.</summary>
public static class InfoValue
{
    /// <summary>The value as text; null unless it is UTF-8.</summary>
    public static string? TextOf(ByteString value) => Utf8.IsValid(value.Span) ? value.ToStringUtf8() : null;

    /// <summary>The value in base64; null if it is text.</summary>
    public static string? Base64Of(ByteString value) => Utf8.IsValid(value.Span) ? null : value.ToBase64();

    /// <summary>Whether a terminal would show the text, and not act on it.</summary>
    public static bool IsPrintable(string text) =>
        !text.Any(it => char.IsControl(it) && it is not ('\n' or '\r' or '\t'));
}
