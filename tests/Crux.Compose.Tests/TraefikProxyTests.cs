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

    private const string Usual =
        "--providers.docker --entrypoints.web.address=:80 --entrypoints.websecure.address=:443";

    private const string Flags = $"command: {Usual}",
        Ports = "ports: ['80:80', '443:443']",
        Public = $"{Ports}, {Flags}",
        EntryPoint = $"{Flags} --entryPoints.pg.address=:5433",
        Route = "route \"a.example\" to tcp80";

    private const string Settings = """
        providers: {docker: {exposedByDefault: false}}
        entryPoints:
          websecure: {address: ':443', http: {middlewares: [lan@docker]}}
        """;

    [Fact]
    public void A_router_can_use_a_middleware_in_the_labels_of_Traefik_itself() =>
        Behind($"{Lan}, {Public}", $"{Web}, traefik.http.routers.a.middlewares=lan@docker").Has(Allow);

    [Theory]
    [InlineData($"{Flags} --entrypoints.websecure.http.middlewares=lan@docker", "")]
    [InlineData(
        $"{Flags} --entryPoints.https.address :443 --entryPoints.https.http.middlewares lan@docker",
        ", traefik.http.routers.a.entrypoints=https"
    )]
    [InlineData(
        "environment: {TRAEFIK_PROVIDERS_DOCKER: 'true', TRAEFIK_ENTRYPOINTS_WEB_ADDRESS: ':80', TRAEFIK_ENTRYPOINTS_WEB_HTTP_MIDDLEWARES: lan}",
        ", traefik.http.routers.a.entrypoints=web"
    )]
    public void A_guard_on_an_entry_point_guards_its_routers(string setting, string more) =>
        Behind($"{Lan}, {Ports}, {setting}", Web + more).Has(Allow);

    [Fact]
    public void A_guard_on_another_entry_point_does_not() =>
        Assert.DoesNotContain(
            Allow,
            Behind(
                    $"{Lan}, {Public} --entrypoints.lan.http.middlewares=lan",
                    $"{Web}, traefik.http.routers.a.entrypoints=websecure"
                )
                .Has(Route)
                .Lines()
        );

    [Theory]
    [InlineData($"{Public} --entrypoints.websecure.http.middlewares=sso@file", "without sso@file")]
    [InlineData($"{Public} --entrypoints.websecure.http.tls.options=mtls@file", "a client's certificate")]
    [InlineData($"{Lan}, {Public}", "belongs to no router")]
    [InlineData(Flags, "on all addresses")]
    [InlineData($"{Flags}, network_mode: 'service:web'", "on all addresses")]
    [InlineData("ports: ['127.0.0.1:443:443']", "on all addresses")]
    [InlineData(
        "network_mode: host, command: --providers.docker --entrypoints.https.address=10.8.0.1:443",
        "on all addresses"
    )]
    [InlineData($"{Ports}, command: ['--providers.docker.constraints=Tag(`a`)']", "can't tell which")]
    [InlineData($"{Public}, volumes: ['./missing.yml:/etc/traefik/traefik.yml:ro']", "can't read them")]
    [InlineData($"{Public}, volumes: ['./t.yml:/traefik.toml']", "can't read them")]
    [InlineData($"{Ports}, volumes: ['/opt/traefik:/etc/traefik']", "can't read them")]
    public void A_guard_that_would_be_lost_is_an_error(string proxy, string words) =>
        Behind(proxy, Web).Says(MessageKind.Error, words);

    [Theory]
    [InlineData($"{Public}, volumes: ['./t.yml:/etc/traefik/traefik.yml:ro']")]
    [InlineData($"{Ports}, volumes: ['./conf:/etc/traefik']")]
    [InlineData($"{Ports}, volumes: ['.:/srv'], command: --configFile=/srv/t.yml")]
    [InlineData($"{Ports}, configs: [{{source: own, target: /traefik.yml}}]")]
    public void Its_file_hides_services_and_guards_entry_points(string keys)
    {
        var proxy = $"{keys}, {Lan[..^1]}, traefik.enable=true]";

        Assert.DoesNotContain(Route, Behind(proxy, Web).Says(MessageKind.Note, "lacks traefik.enable").Lines());
        Behind(proxy, $"{Web}, traefik.enable=true").Has(Route, Allow);
    }

    [Fact]
    public void A_router_that_is_not_served_keeps_its_port_so_that_its_service_is_not_replaced() =>
        Behind(
                $"{Public} --providers.docker.exposedbydefault=false",
                $"{Web}, traefik.http.services.a.loadbalancer.server.port=81"
            )
            .Has("port tcp81 = 81");

    [Fact]
    public void Without_Traefik_a_service_that_alone_lacks_the_label_to_enable_it_is_an_error() =>
        MemoryFiles
            .Translate(
                $"services: {{a: {{image: a, labels: [traefik.enable=true]}}, b: {{image: a, expose: [80], labels: [{Web}]}}}}"
            )
            .Says(MessageKind.Error, "may not have served it");

    [Fact]
    public void A_Caddy_on_a_private_address_gives_no_public_route() =>
        SkipTests
            .Without(
                """
                services:
                  proxy: {image: lucaslorentz/caddy-docker-proxy, ports: ['10.8.0.1:443:443']}
                  web: {image: web, labels: {caddy: a.example, caddy.reverse_proxy: '{{upstreams 80}}'}}
                """,
                "proxy"
            )
            .Says(MessageKind.Error, "no port on all addresses");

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
        new MemoryFiles(
            $$"""
            services:
              proxy: {image: 'traefik:v3', {{proxy}} }
              web: {image: web, expose: [80], labels: [{{labels}}] }
            configs: {own: {file: t.yml} }
            """,
            ("t.yml", Settings),
            ("conf/traefik.yaml", Settings)
        ).TranslateWithout("proxy");
}
