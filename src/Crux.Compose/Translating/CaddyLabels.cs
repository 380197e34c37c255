using System.Globalization;
using System.Text.RegularExpressions;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Reads the sites of caddy-docker-proxy's labels.</summary>
internal static class CaddyLabels
{
    private static readonly Regex Key = new(@"^(caddy(?:_[0-9]+)?)(?:\.(?:[0-9]+_)?(.+))?\z");
    private static readonly Regex Upstreams = new(@"^\{\{ *upstreams(?: +http)?(?: +([0-9]{1,5}))? *\}\}\z");

    /// <summary>These tell the proxy where it runs, and concern no site.</summary>
    private static readonly string[] OfTheProxy = ["caddy_ingress_network", "caddy_controlled_server"];

    public static bool Has(string key) => key.Split('.', '_')[0] == "caddy" && !OfTheProxy.Contains(key);

    public static List<LabelRoute> Read(Statement statement, OrderedDictionary<string, Node> labels)
    {
        var routes = new List<LabelRoute>();
        foreach (var (key, value) in labels.Where(label => Has(label.Key)))
        {
            var parts = Key.Match(key).Groups;
            if (IsHarmless(parts[2].Value))
            {
                statement.Note(value, "Caddy label", $"The label {key} is ignored.");
            }
            else if (
                parts[2].Value == "reverse_proxy"
                && Upstreams.Match(value.Text ?? "") is { Success: true } upstreams
                && labels.GetValueOrDefault(parts[1].Value) is { } site
            )
            {
                var port = upstreams.Groups[1].Success
                    ? int.Parse(upstreams.Groups[1].Value, CultureInfo.InvariantCulture)
                    : 80;
                var hosts = site.AsPlain("labels").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);
                RouteTranslator.AddRoutes(
                    routes,
                    hosts.Select(host => new LabelRoute(
                        site,
                        host.Replace("https://", "", StringComparison.Ordinal),
                        port
                    ))
                );
            }
            else if (!parts[1].Success || parts[2].Success)
            {
                statement.Refuse(
                    value,
                    "Caddy label",
                    $"{key} has no counterpart: a route only passes a host's requests on, as "
                        + "'reverse_proxy: {{upstreams PORT}}' does. Remove it, or keep a proxy in front of the service."
                );
            }
        }
        return routes;
    }

    // The other settings of 'tls' say who may connect, and 'header' tells browsers what to forbid.
    private static bool IsHarmless(string directive) =>
        directive.Split('.')
            is ["encode" or "log" or "email", ..]
                or ["tls"]
                or ["tls", "dns" or "resolvers" or "issuer" or "ca" or "key_type", ..];
}
