using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>What limits who can reach a service is enforced or refused, and never dropped.</summary>
public sealed class AccessTests
{
    private const string Router = "traefik.http.routers.a";

    [Theory]
    [InlineData($"{Router}.entrypoints=vpn", "may be closed to the public")]
    [InlineData($"{Router}.entryPoints=lan,vpn", "may be closed to the public")]
    [InlineData($"{Router}.tls.options=mtls@file", "a client's certificate")]
    [InlineData($"{Router}.parentRefs=guard", "not known to be harmless")]
    [InlineData($"{Router}.middlewares=zip@file; traefik.http.middlewares.zip.compress=true", "without zip@file")]
    [InlineData($"{Router}.middlewares=m; traefik.http.middlewares.m.headers.allowedhosts=a.example", "might expose")]
    [InlineData($"{Router}.middlewares=m; traefik.http.middlewares.m.buffering.maxResponseBodyBytes=9", "might expose")]
    [InlineData(
        $"{Router}.middlewares=m; traefik.http.middlewares.m.compress=true; traefik.http.middlewares.m.digestauth.users=u",
        "might expose"
    )]
    // Traefik's own configuration may put it on an entry point.
    [InlineData("traefik.http.middlewares.lan.ipallowlist.sourcerange=10.0.0.0/8", "might expose")]
    [InlineData("traefik.http.services.s.loadbalancer.serverstransport=mtls@file", "not known to be harmless")]
    [InlineData("traefik.constraint-label=internal", "not known to be harmless")]
    [InlineData("traefik.frontend.auth.basic=u", "not known to be harmless")]
    [InlineData("caddy=b.example; caddy.tls.client_auth.mode=require_and_verify", "has no counterpart")]
    [InlineData("caddy=b.example; caddy.header=X-Frame-Options DENY", "has no counterpart")]
    [InlineData("caddy_lan.bind=10.0.0.1", "has no counterpart")]
    public void A_proxys_label_that_is_not_known_to_be_harmless_is_an_error(string labels, string words) =>
        WithLabels($"{Router}.rule=Host(`a.example`); {labels}").Says(MessageKind.Error, words);

    [Theory]
    [InlineData(
        $"traefik.enable=true; traefik.docker.network=front; {Router}.entrypoints=websecure; {Router}.tls.certresolver=le"
    )]
    [InlineData($"{Router}.entrypoints=vpn,https; {Router}.tls.domains[0].main=a.example; {Router}.priority=9")]
    [InlineData($"{Router}.middlewares=zip@docker; traefik.http.middlewares.zip.compress=true")]
    [InlineData(
        $"{Router}.entrypoints=web,websecure; {Router}.middlewares=up; traefik.http.middlewares.up.redirectscheme.scheme=https"
    )]
    [InlineData(
        "caddy=a.example; caddy.reverse_proxy={{upstreams 80}}; caddy.tls=me@a.example; caddy.encode=gzip; caddy_ingress_network=n"
    )]
    public void The_usual_labels_of_a_public_site_become_a_route(string labels) =>
        WithLabels($"{Router}.rule=Host(`a.example`); {labels}").Has("route \"a.example\" to tcp80");

    [Fact]
    public void A_router_that_only_redirects_opens_nothing()
    {
        var translation = WithLabels(
            $"{Router}.rule=Host(`a.example`); {Router}.entrypoints=web; {Router}.middlewares=up; "
                + "traefik.http.middlewares.up.redirectscheme.scheme=https; "
                + "traefik.http.routers.b.rule=Host(`a.example`) && PathPrefix(`/public`); traefik.http.routers.b.tls=true"
        );

        Assert.Equal(
            ["route \"a.example/public\" to tcp80"],
            translation.Lines().Where(line => line.StartsWith("route", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("networks: [back]", false)]
    [InlineData("network_mode: none", false)]
    [InlineData("networks: [back, default]", true)]
    public void As_in_Docker_a_port_is_published_only_from_a_network_that_leads_outside(
        string networks,
        bool isPublished
    )
    {
        var translation = Translate(
            $$$"""
            services:
              db: {image: a, {{{networks}}}, ports: ["5432:5432", "15432:5432", "53:53/udp", "7000-7009:7000-7009"]}
            networks: {back: {internal: true}}
            """
        );

        translation.Has(isPublished ? "port tcp5432 = 5432 publish 5432 ipv6" : "port tcp5432 = 5432");
        Assert.Equal(
            isPublished,
            translation.Lines().Exists(line => line.Contains("publish", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void A_link_does_not_cross_networks() =>
        Assert.DoesNotContain(
            Translate("services: {web: {image: a, links: [db]}, db: {image: a, networks: [back]}}\nnetworks: {back: }")
                .Lines(),
            line => line.StartsWith("uses", StringComparison.Ordinal)
        );

    [Theory]
    [InlineData("networks: {n: {internl: true}}", "no key 'internl' of a network")]
    [InlineData("networks: {n: internal}", "must be a map")]
    [InlineData(
        "networks: {n: {driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}}}",
        "may restrict the network"
    )]
    [InlineData(
        "networks: {n: {driver_opts: {com.docker.network.bridge.enable_icc: 'false'}}}",
        "may restrict the network"
    )]
    [InlineData("networks: {n: {driver: weave}}", "no weave networks")]
    [InlineData("networks: {n: {external: true, name: none}}", "network_mode: none")]
    [InlineData("networks: {n: {enable_ipv4: false}}", "only IPv4")]
    [InlineData("volumes: {data: {read_only: true}}", "no key 'read_only' of a volume")]
    [InlineData("secrets: {key: {environment: KEY, mode: 0400}}", "no key 'mode' of a secret")]
    [InlineData("configs: {motd: {content: hi, uid: '5'}}", "no key 'uid' of a config")]
    public void A_declaration_with_a_key_that_is_not_known_to_be_harmless_is_an_error(
        string declarations,
        string words
    ) => Translate($"services: {{web: {{image: a}}}}\n{declarations}").Says(MessageKind.Error, words);

    [Theory]
    [InlineData("mode: 0400", "no key 'mode'")]
    [InlineData("ports: [{target: 80, priority: 1}]", "no key 'ports.priority'")]
    [InlineData("deploy: {read_only: true}", "no key 'deploy.read_only'")]
    [InlineData("deploy.endpoint_mode: vip", "knows no key")]
    [InlineData("depends_on: {db: {required: false, conditon: service_healthy}}", "no key 'depends_on.*.conditon'")]
    [InlineData("networks: {default: {driver_opts: {a: b}}}", "no options on an interface")]
    [InlineData("cpuset: '0'", "Limit it with 'cpus'")]
    [InlineData("cgroup_parent: small.slice", "would not apply")]
    [InlineData("storage_opt: {size: 1G}", "does not limit the use of a disk")]
    [InlineData(
        "blkio_config: {weight: 300, device_write_bps: [{path: /dev/sda, rate: 1mb}]}",
        "does not limit the use of a disk"
    )]
    public void A_key_of_a_service_is_harmless_only_in_its_own_place_and_only_if_it_limits_nothing(
        string keys,
        string words
    ) => TranslateWeb(keys).Says(MessageKind.Error, words);

    private static Translation WithLabels(string labels) =>
        TranslateWeb($"expose: [80]\nlabels:\n{string.Concat(labels.Split("; ").Select(label => $"  - '{label}'\n"))}");
}
