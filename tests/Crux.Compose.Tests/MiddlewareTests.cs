using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>Traefik's middlewares become options of a route, or an error.</summary>
public sealed class MiddlewareTests
{
    [Theory]
    [InlineData("ipallowlist.sourcerange=10.0.0.0/8, 192.0.2.7", "allow \"10.0.0.0/8\", \"192.0.2.7\"")]
    [InlineData("ipWhiteList.sourceRange=::1", "allow \"::1\"")]
    [InlineData("ratelimit.average=100", "limit 100 per second burst 1")]
    [InlineData("ratelimit.average=6; ratelimit.period=1m; ratelimit.burst=50", "limit 6 per minute burst 50")]
    [InlineData("ratelimit.average=6; ratelimit.period=10", "limit 6 per 10s burst 1")]
    [InlineData("stripprefix.prefixes=/other,/api/", "strip")]
    [InlineData("compress=true", "compress")]
    [InlineData("buffering.maxRequestBodyBytes=2097152", "max-body 2MiB")]
    [InlineData("headers.customrequestheaders.X-User=", "header request \"X-User\" = \"\"")]
    [InlineData("headers.customResponseHeaders.X-Robots-Tag=none", "header \"X-Robots-Tag\" = \"none\"")]
    [InlineData(
        "headers.frameDeny=true; headers.customFrameOptionsValue=SAMEORIGIN",
        "header \"X-Frame-Options\" = \"SAMEORIGIN\""
    )]
    [InlineData(
        "headers.stsPreload=true; headers.stsSeconds=60",
        "header \"Strict-Transport-Security\" = \"max-age=60; preload\""
    )]
    [InlineData(
        "basicauth.users=ann:$$apr1$$a$$b; basicauth.removeheader=true",
        "header request \"Authorization\" = \"\""
    )]
    [InlineData(
        @"redirectregex.regex=^https?://www\.(.+); redirectregex.replacement=https://$${1}",
        "route \"www.a.example/api\" redirect \"a.example\" temporary"
    )]
    [InlineData(
        @"redirectregex.regex=^https://www.a.example/(.*); redirectregex.replacement=https://b.example/$$1; redirectregex.permanent=true",
        "route \"www.a.example/api\" redirect \"b.example\""
    )]
    [InlineData(
        @"redirectregex.regex=^https://old\.(.+); redirectregex.replacement=https://$${1}",
        "route \"www.a.example/api\" to tcp80"
    )]
    public void A_middleware_becomes_its_option(string settings, string line) => WithMiddleware(settings).Has(line);

    [Theory]
    [InlineData("ipallowlist.sourcerange=10.0.0.0/8; ipallowlist.ipstrategy.depth=2", "has no counterpart")]
    [InlineData("ipallowlist.sourcerange=10.0.0.0/8; ipwhitelist.sourcerange=10.1.0.0/16", "only one 'allow'")]
    [InlineData("ipallowlist.sourcerange=", "an address or a range")]
    [InlineData("basicauth.usersfile=/users", "has no counterpart")]
    [InlineData("basicauth.realm=x", "has no counterpart")]
    [InlineData("basicauth.users=ann:secret", "USER:HASH")]
    [InlineData("forwardauth.address=https://login.example/verify", "only a service of this project")]
    [InlineData("ratelimit.average=5; ratelimit.sourcecriterion.requesthost=true", "has no counterpart")]
    [InlineData("stripprefix.prefixes=/api/v1", "strips only its own path")]
    [InlineData("headers.customrequestheaders.Authorization=Bearer abc", "looks like a secret")]
    [InlineData(
        "redirectregex.regex=https://(.*)/.well-known/carddav; redirectregex.replacement=https://$${1}/dav",
        "a whole host"
    )]
    [InlineData("chain.middlewares=m,login@file", "without login@file")]
    public void A_setting_without_a_counterpart_is_an_error(string settings, string words) =>
        WithMiddleware(settings).Says(MessageKind.Error, words);

    [Fact]
    public void Passwords_become_a_secret_and_another_services_middleware_can_be_chained()
    {
        var translation = Translate(
            """
            services:
              wiki:
                image: wiki
                labels:
                  - traefik.http.routers.wiki.rule=Host(`wiki.example`) || Host(`docs.example`)
                  - traefik.http.routers.wiki.middlewares=all
                  - traefik.http.middlewares.all.chain.middlewares=users,sso@docker
                  - traefik.http.middlewares.users.basicauth.users=ann:$$apr1$$a$$b,bob:{SHA}c=
                  - traefik.http.services.wiki.loadbalancer.server.port=3000
                  - traefik.http.services.wiki.loadbalancer.sticky.cookie.name=node
              login:
                image: authelia
                labels:
                  traefik.http.middlewares.sso.forwardAuth.address: http://login:9091/api/verify?rd=x
                  traefik.http.middlewares.sso.forwardAuth.trustForwardHeader: 'true'
                  traefik.http.middlewares.sso.forwardAuth.authResponseHeaders: Remote-User,Remote-Groups
            """
        );

        translation.Has(
            "password \"${secret.htpasswd-users}\"",
            "ask shop-login \"/api/verify?rd=x\" to tcp9091 copy \"Remote-User\", \"Remote-Groups\"",
            "sticky \"node\"",
            "port tcp9091 = 9091"
        );
        Assert.Equal("ann:$apr1$a$b\nbob:{SHA}c=", Assert.Single(translation.Secrets).Value);
        Assert.DoesNotContain("apr1", translation.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Host(`www.a.example`) && PathPrefix(`/api`)", "")]
    [InlineData("Host(`www.a.example`) && PathPrefix(`/api/x`)", "  - traefik.http.routers.a.priority=99\n")]
    public void An_open_router_never_takes_the_requests_of_a_guarded_one(string rule, string more) =>
        WithMiddleware("ipallowlist.sourcerange=::1", $"  - traefik.http.routers.b.rule={rule}\n{more}")
            .Says(MessageKind.Error, "Another router");

    [Fact]
    public void An_item_of_x_crux_can_be_a_route_with_its_block()
    {
        const string Keys = """
            ports: ["1883:1883", "80:80"]
            x-crux:
              - route tcp 1883 to tcp1883 { allow "10.0.0.0/8" }
            """;

        TranslateWeb(Keys).Has("port tcp1883 = 1883", "port tcp80 = 80 publish 80 ipv6");
        TranslateWeb(
                $"{Keys}\n  - |\n    route \"a.example\" {{\n      ask web \"/\"  # itself\n      compress\n    }}"
            )
            .Has("ask shop-web \"/\"", "port tcp80 = 80");
        TranslateWeb($"{Keys} }} run other {{").Says(MessageKind.Error, "one khan setting");
    }

    private static Translation WithMiddleware(string settings, string more = "") =>
        TranslateWeb(
            "expose: [80]\nlabels:\n  - traefik.http.routers.a.rule=Host(`www.a.example`) && PathPrefix(`/api`)\n"
                + "  - traefik.http.routers.a.middlewares=m\n"
                + string.Concat(settings.Split("; ").Select(setting => $"  - 'traefik.http.middlewares.m.{setting}'\n"))
                + more
        );
}
