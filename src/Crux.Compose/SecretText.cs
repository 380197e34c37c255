using System.Text.RegularExpressions;

namespace Crux.Compose;

/// <summary>Guesses whether the text of a file holds a password.</summary>
public static class SecretText
{
    private static readonly Regex Words = new(
        @"PRIVATE KEY-----|(passw(or)?d|secret|token|requirepass|api_?key)\w*[""']?[ \t]*[:=>'""][ \t""']*[^\s""'$<{]|requirepass \S|://[^/\s:@]*:[^\s@$]+@",
        RegexOptions.IgnoreCase | RegexOptions.NonBacktracking
    );

    public static bool HasWords(string text) => Words.IsMatch(text);
}
