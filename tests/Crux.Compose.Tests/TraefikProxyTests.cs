namespace Crux.Compose.Tests;

/// <summary>Traefik's own service is skipped, and what it does for the others stays.</summary>
public sealed class TraefikProxyTests
{
    private const string Lan = "labels: ['traefik.http.middlewares.lan.ipallowlist.sourcerange=10.0.0.0/8']",
        Web = "'traefik.http.routers.a.rule=Host(`a.example`)'",
        Allow = "allow \"10.0.0.0/8\"";

    private const string Database =
        "'traefik.tcp.routers.db.rule=HostSNI(`*`)', traefik.tcp.routers.db.entrypoints=pg, "
        + "traefik.tcp.services.db.loadbalancer.server.port=5432";

    private const string EntryPoint = "command: ['--entryPoints.pg.address=:5433']";

    [Fact]
    public void A_router_can_use_a_middleware_in_the_labels_of_Traefik_itself() =>
        Behind(Lan, $"{Web}, traefik.http.routers.a.middlewares=lan@docker").Has(Allow);

    [Theory]
    [InlineData("command: ['--entrypoints.websecure.http.middlewares=lan@docker']", "")]
    [InlineData(
        "command: --entryPoints.https.http.middlewares lan@docker",
        ", traefik.http.routers.a.entrypoints=https"
    )]
    [InlineData(
        "environment: {TRAEFIK_ENTRYPOINTS_WEB_HTTP_MIDDLEWARES: lan}",
        ", traefik.http.routers.a.entrypoints=web"
    )]
    public void A_guard_on_an_entry_point_guards_its_routers(string setting, string more) =>
        Behind($"{Lan}, {setting}", Web + more).Has(Allow);

    [Fact]
    public void A_guard_on_another_entry_point_does_not() =>
        Assert.DoesNotContain(
            Allow,
            Behind(
                    $"{Lan}, command: ['--entrypoints.lan.http.middlewares=lan']",
                    $"{Web}, traefik.http.routers.a.entrypoints=https"
                )
                .Lines()
        );

    [Theory]
    [InlineData("command: ['--entrypoints.websecure.http.middlewares=sso@file']", "without sso@file")]
    [InlineData("command: ['--entrypoints.websecure.http.tls.options=mtls@file']", "a client's certificate")]
    [InlineData(Lan, "belongs to no router")]
    public void A_guard_that_would_be_lost_is_an_error(string proxy, string words) =>
        Behind(proxy, Web).Says(MessageKind.Error, words);

    [Fact]
    public void The_user_learns_that_its_files_are_not_read() =>
        Behind("volumes: ['./t.yml:/etc/traefik/traefik.yml:ro']", Web).Says(MessageKind.Todo, "are not read");

    [Theory]
    [InlineData("ports: ['80:80', '6000:5433']", "route tcp 6000 to tcp5432")]
    [InlineData("network_mode: host", "route tcp 5433 to tcp5432")]
    public void A_TCP_router_gets_the_port_that_Traefik_publishes(string ports, string line) =>
        Behind($"{EntryPoint}, {ports}", Database).Has(line);

    [Fact]
    public void A_TCP_router_keeps_the_PROXY_protocol() =>
        Behind(
                $"{EntryPoint}, ports: ['5433:5433']",
                $"{Database}, traefik.tcp.services.db.loadbalancer.proxyProtocol.version=1"
            )
            .Has("proxy protocol v1");

    [Theory]
    [InlineData("127.0.0.1:5433:5433", "", "on all addresses")]
    [InlineData("80:80", "", "on all addresses")]
    [InlineData("5433:5433", ", traefik.tcp.routers.db.tls=true", "no counterpart")]
    [InlineData("5433:5433", ", traefik.tcp.routers.db.middlewares=lan", "no counterpart")]
    [InlineData("5433:5433", ", 'traefik.tcp.routers.b.rule=ClientIP(`10.0.0.1`)'", "must be HostSNI")]
    public void A_TCP_router_that_lets_fewer_in_than_a_route_is_an_error(string port, string more, string words) =>
        Behind($"{EntryPoint}, ports: ['{port}']", Database + more).Says(MessageKind.Error, words);

    private static Translation Behind(string proxy, string labels) =>
        SkipTests.Without(
            $$"""
            services:
              proxy: {image: 'traefik:v3', {{proxy}} }
              web: {image: web, expose: [80], labels: [{{labels}}] }
            """,
            "proxy"
        );
}
