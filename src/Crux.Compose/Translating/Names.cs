using System.Security.Cryptography;
using System.Text;

namespace Crux.Compose.Translating;

/// <summary>Turns the names of Compose into names that a list can have.</summary>
internal static class Names
{
    /// <summary>These leave room for a horde's name and a version.</summary>
    private const int MaxProject = 24,
        MaxApi = 48,
        MaxVolume = 48;

    private const int HashLength = 6;

    public static string OfProject(string name) => Fitted(name, "app", MaxProject);

    /// <summary>Without '_' and '.', after which a digit would read as a version.</summary>
    public static string OfService(string project, string service) =>
        Fitted($"{OfProject(project)}-{service}", "app", MaxApi);

    public static string OfVolume(string name) => Fitted(name, "volume", MaxVolume);

    /// <summary>Tells names apart that would otherwise be the same.</summary>
    public static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashLength];

    /// <summary>The runs of letters and digits, joined by dashes.</summary>
    public static string Slug(string text) =>
        string.Join(
            '-',
            string.Concat(text.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-'))
                .Split('-', StringSplitOptions.RemoveEmptyEntries)
        );

    private static string Fitted(string text, string prefix, int maxLength)
    {
        var slug = Slug(text) is [var first, ..] own && char.IsAsciiLetter(first) ? own : Slug($"{prefix}-{text}");
        return slug.Length <= maxLength ? slug : $"{slug[..(maxLength - HashLength - 1)].TrimEnd('-')}-{HashOf(text)}";
    }
}
