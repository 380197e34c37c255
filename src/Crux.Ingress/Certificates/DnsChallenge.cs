namespace Crux.Ingress.Certificates;

/// <summary>A DNS provider of lego, and its settings. It does no IO.</summary>
internal sealed class DnsChallenge
{
    /// <summary>The application whose values and secrets are the settings.</summary>
    public const string App = "crux-ingress";

    private const string ResolversName = "LEGO_DNS_RESOLVERS";

    private static readonly string[] OfLego = [ResolversName, "LEGO_DISABLE_CNAME_SUPPORT"];

    private readonly List<string> _secrets;

    /// <exception cref="FormatException">A name is not that of a provider's setting.</exception>
    public DnsChallenge(
        string provider,
        IReadOnlyDictionary<string, string> values,
        IReadOnlyDictionary<string, string> secrets
    )
    {
        Provider = provider;
        foreach (var (name, value) in values.Concat(secrets))
            Variables[name.ToUpperInvariant()] = value.TrimEnd('\r', '\n');
        if (Variables.Keys.FirstOrDefault(name => !IsSetting(name)) is { } wrong)
            throw new FormatException(
                $"{App} must not have the setting {wrong}. 'lego dnshelp -c {provider}' lists those of the provider, of which none may name a file"
            );
        _secrets =
        [
            .. secrets
                .Values.Select(text => text.Trim())
                .Where(text => text.Length > 0)
                .OrderByDescending(text => text.Length),
        ];
    }

    public string Provider { get; }

    /// <summary>For lego's environment.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>The name servers that lego asks in place of the machine's.</summary>
    public string[] Resolvers =>
        Variables
            .GetValueOrDefault(ResolversName, "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Removes the secrets from a text. A provider's error may quote one, and the role view reads why an order failed.</summary>
    public string Redact(string text) =>
        _secrets
            .SelectMany(secret => new[] { secret, Uri.EscapeDataString(secret) })
            .Aggregate(text, (rest, secret) => rest.Replace(secret, "(secret)", StringComparison.OrdinalIgnoreCase));

    // lego runs as the node's user. No setting may make it run a program, or send one of that user's files away.
    private static bool IsSetting(string name)
    {
        string[] starts = ["LD_", "LEGO_", "SSL_", "GCONV_", "GLIBC_"];
        string[] ends = ["_FILE", "_PATH", "_DIR", "_LOCATION", "_APPLICATION_CREDENTIALS"];
        return OfLego.Contains(name)
            || (
                name.Contains('_', StringComparison.Ordinal)
                && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
                && !starts.Any(start => name.StartsWith(start, StringComparison.Ordinal))
                && !ends.Any(end => name.EndsWith(end, StringComparison.Ordinal))
            );
    }
}
