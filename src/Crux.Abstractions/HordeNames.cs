namespace Crux;

/// <summary>The full names of what lives in a horde: <c>web1</c> of the horde <c>shop</c> is <c>shop--web1</c> to the rest of the flock.</summary>
/// <remarks>The empty horde stands for the flock's own group.</remarks>
public static class HordeNames
{
    /// <summary>The rule for a horde's name in words.</summary>
    public const string InWords =
        "1 to 24 lower-case letters and digits, with single dashes between them, starting with a letter";

    /// <summary>The environment variable that names the horde of a process.</summary>
    public const string Variable = "CRUX__HORDE";

    /// <summary>The gRPC header that names the horde of a call to a node.</summary>
    public const string Header = "crux-horde";

    private const string Separator = "--";
    private const int MaxLength = 24;

    /// <summary>Whether a horde can have this name.</summary>
    public static bool Holds(string? horde) =>
        horde is { Length: <= MaxLength } and [>= 'a' and <= 'z', ..] and [.., not '-']
        && !horde.Contains(Separator, StringComparison.Ordinal)
        && horde.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    /// <summary>The full name.</summary>
    public static string Qualify(string horde, string name) => horde.Length == 0 ? name : horde + Separator + name;

    /// <summary>The horde of a full name.</summary>
    public static string HordeOf(string name) =>
        name.IndexOf(Separator, StringComparison.Ordinal) is > 0 and var end && name[..end] is var horde && Holds(horde)
            ? horde
            : "";

    /// <summary>A full name without its horde.</summary>
    public static string LocalOf(string name) =>
        HordeOf(name).Length is > 0 and var length ? name[(length + Separator.Length)..] : name;
}
