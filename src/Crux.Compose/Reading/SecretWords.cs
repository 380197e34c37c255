using System.Text.RegularExpressions;

namespace Crux.Compose.Reading;

/// <summary>Guesses what is a secret, from a name and its value.</summary>
internal static class SecretWords
{
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    /// <summary>Only the start of a longer value is examined for a URL.</summary>
    private const int MaxExamined = 4_096;

    private static readonly Regex Name = new(
        @"passw|passphrase|secret|token|credential|apikey|(?<!by|com)pass(?![a-z])|key(?![a-z])|(?<![a-z])(keys|salt|pepper|pwd|pw|psk|dsn|auth$)(?![a-z])",
        Options
    );

    // Such a name says something about a secret, and holds none.
    private static readonly Regex About = new(
        @"^pwd$|[_.-](file|path|dir|folder|length|size|ttl|timeout|lifetime|expiry|expiration|enabled|required|type|method|algorithm|name|user|username|host|port)$",
        Options
    );

    private static readonly Regex Value = new(
        @"://[^/\s:@]*:[^\s@]+@|(password|pwd|secret|token)=[^\s;&]|PRIVATE KEY-----",
        Options
    );

    // In lower case, which a key in base64 is not.
    private static readonly Regex FilePath = new(@"^(\.\.?|~)?(/[a-z0-9_.-]+){1,16}/?\z");

    public static bool IsSecretName(string name) => Name.IsMatch(name) && !About.IsMatch(name);

    public static bool IsSecret(string name, string value) =>
        value.ToLowerInvariant() is not ("" or "true" or "false" or "yes" or "no" or "on" or "off" or "0" or "1")
        && (
            (IsSecretName(name) && !FilePath.IsMatch(value))
            || Value.IsMatch(value.AsSpan(0, Math.Min(value.Length, MaxExamined)))
        );
}
