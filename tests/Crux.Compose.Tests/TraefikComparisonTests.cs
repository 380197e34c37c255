using Crux.Khan;

namespace Crux.Compose.Tests;

/// <summary>No route serves more than Traefik would. Each case says what Traefik answers the public, and the real one confirms that.</summary>
public sealed class TraefikComparisonTests
{
    private const string Nothing = "404",
        Lan = "traefik.http.middlewares.lan.ipallowlist.sourcerange=10.0.0.0/8",
        On = "traefik.enable=true",
        OptIn = "--providers.docker.exposedbydefault=false";

    private static readonly string Web = Service("web", "Host(`shop.test`)", On, "zone=public");

    // The first request of each is one that Traefik serves.
    private static readonly Dictionary<string, Case> Cases = new()
    {
        ["not enabled, or outside the constraints"] = new(
            [
                Web,
                Service("adminer", "Host(`db.shop.test`)", "zone=public"),
                Service("inner", "Host(`stats.shop.test`)", On, "zone=internal"),
            ],
            ["https://shop.test/ web", "https://db.shop.test/ 404", "https://stats.shop.test/ 404"]
        )
        {
            Flags = [OptIn, "--providers.docker.constraints=Label(`zone`,`public`)"],
        },
        ["constraints with operators"] = new(
            [
                Web,
                Service("a", "Host(`a.test`)", "zone=pub"),
                Service("b", "Host(`b.test`)", "zone=pub2"),
                Service("c", "Host(`c.test`)"),
            ],
            ["https://shop.test/ web", "https://a.test/ 404", "https://b.test/ b", "https://c.test/ c"]
        )
        {
            Flags =
            [
                "--providers.docker.constraints=LabelRegex(`zone`, `^pub`) && !(Label(`com.docker.compose.service`, `a`)) || Label(`zone`, ``)",
            ],
        },
        ["published on a VPN"] = new([Web], ["https://shop.test/ web"])
        {
            Address = "100.64.0.7:",
            Refusal = "on all addresses",
        },
        ["temporary redirect"] = new(
            [
                Service(
                    "old",
                    "Host(`www.shop.test`)",
                    ".middlewares=away",
                    "traefik.http.middlewares.away.redirectregex.regex=^https://www.shop.test/(.*)",
                    "traefik.http.middlewares.away.redirectregex.replacement=https://status.test/$${1}",
                    "traefik.http.middlewares.away.redirectregex.permanent=false"
                ),
            ],
            ["https://www.shop.test/a 302 https://status.test/a"]
        ),
        ["guard with a higher priority"] = new(
            [
                Service("gate", "Host(`shop.test`)", ".priority=1000", ".middlewares=lan", Lan),
                Service("api", "Host(`shop.test`) && PathPrefix(`/api`)"),
            ],
            ["https://shop.test/api 403"]
        )
        {
            Refusal = "Another router",
        },
        ["guard with a longer rule"] = new(
            [
                Service(
                    "gate",
                    "Host(`shop.test`) || Host(`www.shop.test`) || Host(`m.shop.test`)",
                    ".middlewares=lan",
                    Lan
                ),
                Service("api", "Host(`shop.test`) && PathPrefix(`/api`)"),
            ],
            ["https://shop.test/api 403"]
        )
        {
            Refusal = "Another router",
        },
        ["guard of a prefix"] = new(
            [
                Web,
                Service("admin", "Host(`shop.test`) && PathPrefix(`/admin`)", ".middlewares=lan", Lan),
                Service("open", "Host(`shop.test`) && PathPrefix(`/admin/open`)"),
            ],
            [
                "https://shop.test/ web",
                "https://shop.test/admin/a 403",
                "https://shop.test/admin2 403",
                "https://shop.test/admin/open open",
            ]
        ),
        ["entry points that are missing or redirect"] = new(
            [
                Web,
                Service("typo", "Host(`a.test`)", ".entrypoints=https"),
                Service("plain", "Host(`b.test`)", ".entrypoints=web"),
            ],
            ["https://shop.test/ web", "https://a.test/ 404", "https://b.test/ 404"]
        )
        {
            Flags = ["--entrypoints.web.http.redirections.entrypoint.to=websecure"],
        },
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Names))]
    public void The_routes_answer_as_Traefik_does_or_the_project_is_refused(string name)
    {
        var own = Cases[name];
        var translation = own.Files.TranslateWithout("traefik");
        if (own.Refusal is { } words)
        {
            translation.Says(MessageKind.Error, words);
            return;
        }
        var list = KhanList.Read(translation.Has().Text);
        Assert.Equal(own.Answers, own.Urls.Select(url => $"{url} {Ask(list, url)}"));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_real_Traefik_answers_as_the_case_says(string name)
    {
        Assert.SkipWhen(RealTraefik.Program is null, RealTraefik.Missing);
        var own = Cases[name];
        await using var traefik = new RealTraefik(
            ComposeProject.Load(new([$"{MemoryFiles.Folder}/compose.yaml"]), own.Files)
        );
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        limit.CancelAfter(TimeSpan.FromSeconds(60));
        using var looks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!await ServesAsync(traefik, own.Urls[0], limit.Token))
            await looks.WaitForNextTickAsync(limit.Token);

        var answers = await Task.WhenAll(
            own.Urls.Select(async url => $"{url} {await traefik.AskAsync("443", url, limit.Token)}")
        );

        Assert.Equal(own.Answers, answers);
        Assert.Equal(own.Address.Length == 0, traefik.IsPublic("443"));
    }

    private static async Task<bool> ServesAsync(RealTraefik traefik, Uri url, CancellationToken cancellationToken)
    {
        try
        {
            return await traefik.AskAsync("443", url, cancellationToken) != Nothing;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    // By the rules of the ingress, for a client outside all allowed ranges.
    private static string Ask(KhanList list, Uri url)
    {
        var path = url.AbsolutePath;
        var routes = list
            .Services.SelectMany(it => it.Program.Routes.Select(route => (it.Name, Line: route)))
            .Where(it => it.Line.Host == url.Host)
            .ToList();
        var (service, chosen) = routes
            .OrderByDescending(it => it.Line.Path.Length)
            .FirstOrDefault(it => $"{path}/".StartsWith($"{it.Line.Path}/", StringComparison.Ordinal));
        if (chosen is null)
            return Nothing;
        var isCovered = routes.Exists(it =>
            it.Line.Options.GuardsPrefix
            && it.Line.Path.Length > chosen.Path.Length
            && path.StartsWith(it.Line.Path, StringComparison.Ordinal)
        );
        if (chosen.Options.HasGuards || isCovered)
            return "403";
        return chosen.Options is { Redirect.Length: > 0 } options
            ? $"{(options.IsTemporary ? 302 : 308)} {options.Redirect}{path}"
            : service["shop-".Length..];
    }

    // A label that starts with a dot is one of its router.
    private static string Service(string name, string rule, params string[] labels)
    {
        string[] all =
        [
            ".entrypoints=websecure",
            $".rule={rule}",
            $"traefik.http.services.{name}.loadbalancer.server.port=80",
            .. labels,
        ];
        var items = all.Select(label => $"'{(label[0] == '.' ? $"traefik.http.routers.{name}" : "")}{label}'");
        return $"  {name}: {{image: a, labels: [{string.Join(", ", items)}]}}";
    }

    /// <param name="Answers">Each is a URL and its answer.</param>
    private sealed record Case(string[] Services, string[] Answers)
    {
        public string[] Flags { get; init; } = [];

        /// <summary>On which Traefik's ports are published, with its colon.</summary>
        public string Address { get; init; } = "";

        /// <summary>Words of the error; null if the project is translated.</summary>
        public string? Refusal { get; init; }

        public List<Uri> Urls => [.. Answers.Select(answer => new Uri(answer.Split(' ')[0]))];

        public MemoryFiles Files =>
            new(
                $"""
                services:
                  traefik:
                    image: traefik:v3.7
                    ports: ['{Address}80:80', '{Address}443:443']
                    command:
                      - --providers.docker=true
                      - --entrypoints.web.address=:80
                      - --entrypoints.websecure.address=:443
                      - --entrypoints.websecure.http.tls=true
                {string.Concat(Flags.Select(flag => $"      - '{flag}'\n"))}{string.Join('\n', Services)}
                """
            );
    }
}
