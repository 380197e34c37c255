using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates the middlewares of one router into the options of its routes. A setting without a counterpart is an error.</summary>
/// <param name="secrets">The statement's secrets that hold passwords, by the name of their middleware.</param>
internal sealed class TraefikMiddlewares(
    Statement statement,
    TraefikDefinitions definitions,
    Dictionary<string, string> secrets
)
{
    /// <summary>A router with more, those in its chains included, is refused.</summary>
    private const int MaxMiddlewares = 64;

    private const string KeepProxy = "Remove it from the label, or keep a proxy in front of the service.";

    private readonly HashSet<string> _taken = new(StringComparer.OrdinalIgnoreCase);
    private readonly OrderedDictionary<string, string> _lines = [];
    private readonly TraefikHeaders _headers = new();
    private Node? _prefixes;
    private TraefikRedirect? _redirect;
    private bool _isPermanent;

    /// <summary>Whether it sends clients to HTTPS, as a route does by itself.</summary>
    public bool RedirectsScheme { get; private set; }

    /// <summary>Takes the middlewares that a label names.</summary>
    public void TakeAll(Node? list)
    {
        foreach (var item in TraefikDefinitions.ItemsOf(list?.AsPlain("labels")))
        {
            var name = TraefikDefinitions.NameOf(item);
            if (definitions.Find(name) is not { } settings || _taken.Count == MaxMiddlewares)
                throw new ComposeException(
                    list!.Place,
                    "Traefik middleware",
                    $"The labels of the project's services don't define it once, and without {item} a route might expose the service "
                        + "or change its paths. Define it in these labels, or write the route with its options in 'x-crux'."
                );
            if (_taken.Add(name))
                Take(name, settings);
        }
    }

    /// <param name="sticky">The line that the router's service asks for; null if there is none.</param>
    public LabelRoute ApplyTo(LabelRoute route, string? sticky)
    {
        var isGuarded = (route with { Options = [.. _lines.Values] }).HasGuards;
        string[] cover = isGuarded && route.IsCharacterPrefix ? ["guard prefix"] : [];
        if (_redirect?.TargetOf(route.Address) is { } target)
        {
            var guards = _lines.Where(it => it.Key is not ("compress" or "max-body")).Select(it => it.Value);
            return route with
            {
                Redirect = target,
                IsTemporary = !_isPermanent,
                Options = [.. guards, .. cover, .. _headers.Lines],
            };
        }
        string?[] more = [Strips(route.Address) ? "strip" : null, sticky];
        return route with { Options = [.. _lines.Values, .. cover, .. _headers.Lines, .. more.OfType<string>()] };
    }

    private static string Quoted(Node list) =>
        string.Join(", ", TraefikDefinitions.ItemsOf(list.AsPlain("labels")).Select(KhanText.Quote));

    private static ComposeException Refusal(Node at, string subject) =>
        new(
            at.Place,
            "Traefik middleware",
            $"{subject}, and without it a route might expose the service or change its paths. {KeepProxy}"
        );

    private static string LimitOf(int average, Node? period, Node? burst)
    {
        var milliseconds =
            period is null ? 1_000
            : period.AsText("period").All(char.IsAsciiDigit) ? Units.Whole(period, "period") * 1_000L
            : Units.Milliseconds(period, "period");
        var per = milliseconds switch
        {
            0 or 1_000 => "second",
            60_000 => "minute",
            3_600_000 => "hour",
            _ => Units.DurationText(milliseconds),
        };
        // Traefik's default.
        return $"limit {average} per {per} burst {Math.Max(1, burst is null ? 1 : Units.Whole(burst, "burst"))}";
    }

    // Those that another setting's line has taken in, or that change nothing for a route. Without that setting, the middleware is no guard here.
    private static bool IsDetail(string key, OrderedDictionary<string, Node> settings) =>
        key switch
        {
            "basicauth.realm" => settings.ContainsKey("basicauth.users"),
            "forwardauth.authresponseheaders"
            or "forwardauth.trustforwardheader"
            or "forwardauth.maxresponsebodysize" => settings.ContainsKey("forwardauth.address"),
            "ratelimit.period" or "ratelimit.burst" or "stripprefix.forceslash" => true,
            "redirectregex.replacement" or "redirectregex.permanent" => settings.ContainsKey("redirectregex.regex"),
            _ => false,
        };

    private void Take(string name, OrderedDictionary<string, Node> settings)
    {
        foreach (var (key, value) in settings)
        {
            var isKnown =
                key.Split('.', 2) is [var kind, var rest] && kind.Equals("headers", StringComparison.OrdinalIgnoreCase)
                    ? TakeHeader(rest, value, settings)
                    : TryTake(name, key.ToLowerInvariant(), value, settings);
            if (!isKnown)
                throw Refusal(value, $"The setting {key} of the middleware {name} has no counterpart");
        }
    }

    private bool TakeHeader(string setting, Node value, OrderedDictionary<string, Node> settings)
    {
        if (setting.Equals("sslredirect", StringComparison.OrdinalIgnoreCase))
        {
            RedirectsScheme |= value.AsFlag(setting);
            return true;
        }
        return _headers.TryTake(setting, value, other =>
            settings.GetValueOrDefault($"headers.{other}")?.Text?.ToLowerInvariant() is not (null or "" or "false")
        );
    }

    private bool TryTake(string name, string key, Node value, OrderedDictionary<string, Node> settings)
    {
        switch (key)
        {
            case "chain.middlewares":
                TakeAll(value);
                return true;
            case "ipallowlist.sourcerange" or "ipwhitelist.sourcerange":
                return Add(value, $"allow {Quoted(value)}");
            case "basicauth.users":
                return Add(value, $"password {SecretOf(name, value)}");
            case "basicauth.removeheader":
                if (value.AsFlag(key))
                    _headers.RemoveFromRequest("Authorization");
                return true;
            case "basicauth.headerfield":
                return "X-Forwarded-User".Equals(value.Text, StringComparison.OrdinalIgnoreCase);
            case "forwardauth.address":
                return Add(value, AskOf(value, settings.GetValueOrDefault("forwardauth.authresponseheaders")));
            case "ratelimit.average":
                var average = Units.Whole(value, key);
                var period = settings.GetValueOrDefault("ratelimit.period");
                return average == 0
                    || Add(value, LimitOf(average, period, settings.GetValueOrDefault("ratelimit.burst")));
            case "buffering.maxrequestbodybytes":
                var bytes = Units.Bytes(value, key);
                return bytes == 0 || Add(value, $"max-body {Units.SizeText(bytes)}");
            case "stripprefix.prefixes" when _prefixes is null:
                _prefixes = value;
                return true;
            case "redirectregex.regex"
                when _redirect is null && settings.TryGetValue("redirectregex.replacement", out var replacement):
                _redirect = new(value, replacement);
                _isPermanent = TraefikSettings.IsTrue(settings.GetValueOrDefault("redirectregex.permanent"));
                return true;
            case "redirectscheme.scheme" when value.Text == "https":
                RedirectsScheme = true;
                return true;
            case "compress" when value.Text == "false":
                return true;
            case var _ when key.Split('.')[0] == "compress":
                _lines["compress"] = "compress";
                return true;
            default:
                return IsDetail(key, settings) || TraefikRules.IsHarmlessMiddleware(key.Split('.'), value.Text ?? "");
        }
    }

    // Two lists of addresses would both have to hold, and two 'allow' lines add up.
    private bool Add(Node at, string line)
    {
        var word = line.Split(' ')[0];
        return _lines.TryAdd(word, line) || _lines[word] == line
            ? true
            : throw Refusal(at, $"A route has only one '{word}', so it can't have this middleware");
    }

    private string SecretOf(string name, Node users)
    {
        if (secrets.TryGetValue(name, out var known))
            return known;
        var lines = TraefikDefinitions.ItemsOf(users.AsText("users"));
        if (!users.IsMissing && !(lines.Length > 0 && lines.All(line => line.Split(':') is [_, ['$' or '{', ..], ..])))
            throw users.Wrong("basicauth.users", "a list of USER:HASH, with each $ of a hash written as $$");
        return secrets[name] = statement.AddSecret(
            users,
            $"htpasswd-{name}",
            users.IsMissing ? null : string.Join('\n', lines)
        );
    }

    private string AskOf(Node address, Node? copied)
    {
        var isUrl =
            Uri.TryCreate(address.AsPlain("address"), UriKind.Absolute, out var url)
            && url is { Scheme: "http", UserInfo: "" };
        var asked = isUrl ? definitions.Statements.Values.FirstOrDefault(IsNamed) : null;
        if (asked is null || asked.IsOnHostNetwork || asked.NetworkOwner != asked)
            throw Refusal(
                address,
                "A route asks only a service of this project, at an address such as http://login:9091/verify. This one can't be asked"
            );
        var port = RouteTranslator.PortName(asked, address, url!.Port);
        var copy = copied is null ? "" : $" copy {Quoted(copied)}";
        return $"ask {asked.Api} {KhanText.Quote(url.PathAndQuery)} to {port}{copy}";

        bool IsNamed(Statement other) =>
            new[] { other.Name, other.Service["container_name"]?.Text }.Contains(
                url!.Host,
                StringComparer.OrdinalIgnoreCase
            );
    }

    // Traefik strips the first prefix that a request has.
    private bool Strips(string address)
    {
        var path = address.Replace("http://", "", StringComparison.Ordinal).Split('/', 2) is [_, var rest]
            ? $"/{rest}"
            : "";
        var first = TraefikDefinitions
            .ItemsOf(_prefixes?.AsPlain("prefixes"))
            .Select(prefix => prefix.TrimEnd('/'))
            .FirstOrDefault(prefix =>
                prefix.StartsWith(path, StringComparison.Ordinal) || path.StartsWith(prefix, StringComparison.Ordinal)
            );
        if (first is not null && first != path)
            throw Refusal(_prefixes!, $"A route strips only its own path, so that of {address} can't strip {first}");
        return first is { Length: > 0 };
    }
}
