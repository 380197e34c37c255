using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Crux.Khan;

/// <summary>The host names of routes and certificates.</summary>
public static class HostNames
{
    /// <summary>A wildcard starts with this, and stands for exactly one label.</summary>
    public const string Wildcard = "*.";

    private const int MaxLength = 253,
        MaxLabelLength = 63;

    /// <summary>The name in lower-case ASCII, without a final dot. False if it is no host name, wildcard or IPv4 address.</summary>
    public static bool TryNormalize(string text, [NotNullWhen(true)] out string? name)
    {
        var prefix = text.StartsWith(Wildcard, StringComparison.Ordinal) ? Wildcard : "";
        var rest = (text.EndsWith('.') ? text[..^1] : text).ToLowerInvariant();
        name = null;
        if (
            text.Length > 4 * MaxLength
            || rest.Length <= prefix.Length
            || ToAscii(rest[prefix.Length..]) is not { } ascii
        )
            return false;
        if (prefix.Length + ascii.Length <= MaxLength && ascii.Split('.').All(IsLabel))
            name = prefix + ascii;
        return name is not null;
    }

    /// <summary>The wildcard that covers a name; null if it has one label, or is a wildcard itself.</summary>
    public static string? WildcardOf(string name) =>
        name.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot && name[0] != '*' ? $"*{name[dot..]}" : null;

    private static bool IsLabel(string label) =>
        label.Length is > 0 and <= MaxLabelLength
        && label[0] != '-'
        && label[^1] != '-'
        && label.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_');

    private static string? ToAscii(string name)
    {
        try
        {
            return name.All(char.IsAscii) ? name : new IdnMapping().GetAscii(name);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
