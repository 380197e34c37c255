using Crux.Bench.Placement;

namespace Crux.Bench.Ingress;

/// <summary>The ingress beside nginx, Caddy and Traefik, each in front of the same instance.</summary>
internal static class IngressContest
{
    private const int Rounds = 9,
        Seconds = 2;

    private const string Routes = """
        network host # the other proxies call its port
        route "h0.shop.internal"
        route "guarded.shop.internal" {
          allow "192.168.0.0/16", "10.77.0.0/24"
          header "Strict-Transport-Security" = "max-age=31536000"
          limit 1000000 per second
        }
        """;

    public static Bench Bench { get; } =
        new(
            "ingress",
            "Three nodes in network namespaces, all with the ingress. Load, proxy and instance share the cores. "
                + $"wrk sends HTTP/1.1 over TLS 1.3 on {IngressLab.Connections} connections from another namespace, to an nginx instance on the "
                + "ingress's node that answers two bytes. nginx, Caddy and Traefik proxy to the same instance, with the same P-256 certificate, and all "
                + $"four write an access log. Medians of {Rounds} runs of {Seconds} s in turns, after a warm-up. {LargeBodies.Story} {HungService.Story} "
                + "Needs root, and nginx, caddy, traefik, wrk, curl and python3.",
            cancellationToken => IngressLab.RunAsync(MeasureAsync, cancellationToken)
        );

    private static async Task<Row[]> MeasureAsync(IngressLab lab)
    {
        await lab.ApplyPageAsync(Routes);
        var versions = await lab.OnAsync(
            0,
            "echo $(nginx -v 2>&1 | cut -d/ -f2), $(caddy version | cut -d' ' -f1), $(traefik version | sed -n 's/^Version: *//p')"
        );
        return
        [
            .. await CompareRatesAsync(lab),
            .. await new LargeBodies(lab).CompareAsync(),
            await new HungService(lab).CompareAsync(),
            Row.OfCount("the versions of nginx, Caddy and Traefik", versions.Trim()),
        ];
    }

    private static async Task<Row[]> CompareRatesAsync(IngressLab lab)
    {
        const string Guarded = "https://guarded.shop.internal/";
        string[] urls =
        [
            UrlOf(IngressLab.Nginx),
            UrlOf(IngressLab.Ours),
            Guarded,
            UrlOf(IngressLab.Caddy),
            UrlOf(IngressLab.Traefik),
        ];
        foreach (var url in urls)
        {
            await lab.WaitForAsync(url);
            await lab.MeasureRateAsync(url, Seconds);
        }
        var rates = urls.ToDictionary(url => url, _ => new List<double>());
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var url in urls)
                rates[url].Add(await lab.MeasureRateAsync(url, Seconds));
        }
        var ours = RateAt(IngressLab.Ours);
        return
        [
            IngressLab.AtLeast(
                "requests over TLS to a local instance, against Caddy",
                (ours, RateAt(IngressLab.Caddy)),
                "Caddy",
                2.0
            ),
            IngressLab.AtLeast("the same against Traefik", (ours, RateAt(IngressLab.Traefik)), "Traefik", 2.0),
            IngressLab.AtLeast("the same against nginx", (ours, RateAt(IngressLab.Nginx)), "nginx", 0.8),
            IngressLab.AtLeast(
                "the same with `allow`, `header` and `limit`",
                (ProgramsContest.Median(rates[Guarded]), ours),
                "without",
                0.9
            ),
        ];

        static string UrlOf(int port) => $"https://h0.shop.internal:{port}/";

        double RateAt(int port) => ProgramsContest.Median(rates[UrlOf(port)]);
    }
}
