using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates Traefik's <c>headers</c> middlewares of one router into <c>header</c> lines.</summary>
internal sealed class TraefikHeaders
{
    private readonly OrderedDictionary<string, string> _ofRequest = new(StringComparer.OrdinalIgnoreCase),
        _ofResponse = new(StringComparer.OrdinalIgnoreCase);

    public IEnumerable<string> Lines =>
        _ofRequest.Select(it => LineOf("header request", it)).Concat(_ofResponse.Select(it => LineOf("header", it)));

    public void RemoveFromRequest(string name) => _ofRequest[name] = "";

    /// <summary>Takes one setting of a middleware. Returns false if it has no counterpart.</summary>
    /// <param name="setting">What follows <c>headers.</c> in its key.</param>
    /// <param name="isOn">Whether another setting of the middleware is true.</param>
    public bool TryTake(string setting, Node value, Predicate<string> isOn)
    {
        var parts = setting.Split('.', 2);
        switch (parts[0].ToLowerInvariant(), parts)
        {
            case ("customrequestheaders", [_, var name]):
                _ofRequest[name] = PlainValue(name, value);
                return true;
            case ("customresponseheaders", [_, var name]):
                return Respond(name, PlainValue(name, value));
            case ("stsseconds", _):
                var seconds = Units.Whole(value, setting);
                var more =
                    (isOn("stsincludesubdomains") ? "; includeSubDomains" : "")
                    + (isOn("stspreload") ? "; preload" : "");
                return seconds == 0 || Respond("Strict-Transport-Security", $"max-age={seconds}{more}");
            case ("framedeny", _):
                return !value.AsFlag(setting) || isOn("customframeoptionsvalue") || Respond("X-Frame-Options", "DENY");
            case ("contenttypenosniff", _):
                return !value.AsFlag(setting) || Respond("X-Content-Type-Options", "nosniff");
            case ("browserxssfilter", _):
                return !value.AsFlag(setting)
                    || isOn("custombrowserxssvalue")
                    || Respond("X-XSS-Protection", "1; mode=block");
            case (var other, _) when HeaderOf(other) is { } name:
                return Respond(name, value.AsPlain(setting));
            default:
                return parts[0].ToLowerInvariant() is "stsincludesubdomains" or "stspreload" or "forcestsheader";
        }
    }

    private static string? HeaderOf(string setting) =>
        setting switch
        {
            "customframeoptionsvalue" => "X-Frame-Options",
            "custombrowserxssvalue" => "X-XSS-Protection",
            "contentsecuritypolicy" => "Content-Security-Policy",
            "contentsecuritypolicyreportonly" => "Content-Security-Policy-Report-Only",
            "referrerpolicy" => "Referrer-Policy",
            "permissionspolicy" => "Permissions-Policy",
            "featurepolicy" => "Feature-Policy",
            _ => null,
        };

    private static string LineOf(string start, KeyValuePair<string, string> header) =>
        $"{start} {KhanText.Quote(header.Key)} = {KhanText.Quote(header.Value)}";

    private static string PlainValue(string name, Node value)
    {
        var text = value.AsPlain(name);
        var isCredential =
            text.Length > 0 && name.ToLowerInvariant() is "authorization" or "proxy-authorization" or "cookie";
        if (!isCredential && !SecretWords.IsSecret(name, text))
            return text;
        throw new ComposeException(
            value.Place,
            "secret outside environment",
            $"The header {name} looks like a secret, and the role 'view' could read it in the list. Remove it, or keep a proxy in front of the service."
        );
    }

    // An answer passes the first middleware last.
    private bool Respond(string name, string value)
    {
        _ofResponse.TryAdd(name, value);
        return true;
    }
}
