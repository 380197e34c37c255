using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class SkipTests
{
    private const string Socket = "volumes: ['/var/run/docker.sock:/run/docker.sock:ro']";

    [Fact]
    public void The_rest_of_a_project_runs_and_does_not_wait_for_what_is_skipped()
    {
        var translation = Without(
            $$"""
            services:
              proxy: {image: traefik, env_file: missing.env, {{Socket}} }
              heal: {image: willfarrell/autoheal, {{Socket}} }
              db: {image: db}
              web: {image: web, depends_on: [proxy, db], links: ['heal:doctor']}
              cron: {image: web, depends_on: {heal: {condition: service_healthy} } }
            """,
            "proxy",
            "heal",
            "heal"
        );

        var statements = translation.Lines().Where(line => line.StartsWith("run ", StringComparison.Ordinal));
        Assert.Equal(["run shop-db {", "run shop-web after shop-db at most 30s {", "run shop-cron {"], statements);
        translation.Says(MessageKind.Note, "--skip names it");
    }

    [Fact]
    public void A_service_whose_profile_is_off_may_be_skipped() =>
        Without("services: {web: {image: web}, debug: {image: web, profiles: [dev]}}", "debug").Has("image \"web\"");

    [Theory]
    [InlineData("image: web", "vnp", "--skip names 'vnp', which is no service of the project. It has: vpn, web")]
    [InlineData("image: web, network_mode: 'service:vpn'", "vpn", "needs 'vpn', which is skipped. Add --skip web")]
    [InlineData("image: web, volumes_from: ['vpn:ro']", "vpn", "needs 'vpn', which is skipped. Add --skip web")]
    [InlineData("image: acme/vpn", "vpn", "'vpn' builds acme/vpn, and it is skipped")]
    public void A_name_that_is_unknown_or_that_another_service_needs_is_refused(string web, string name, string words)
    {
        var translation = Without($"services: {{vpn: {{build: ., image: acme/vpn}}, web: {{{web}}}}}", name);

        Assert.Contains(words, Assert.Single(translation.Messages, it => it.Kind == MessageKind.Error).Text);
    }

    [Theory]
    [InlineData("image: 'containrrr/watchtower:1'", $"0 4 * * * crux apply {Folder}/compose.yaml --skip tool --wait")]
    [InlineData("image: 'traefik:v3'", "echo 'ingress on all' >ingress.khan")]
    [InlineData("image: lucaslorentz/caddy-docker-proxy", "become routes")]
    [InlineData("image: nginxproxy/acme-companion", "renews the certificate")]
    [InlineData("image: portainer/portainer-ce", "crux dashboard")]
    [InlineData("image: willfarrell/autoheal", "give web the line")]
    [InlineData("image: willfarrell/autoheal, environment: [AUTOHEAL_CONTAINER_LABEL=all]", "give db the line")]
    [InlineData("image: willfarrell/autoheal, environment: [AUTOHEAL_CONTAINER_LABEL=other]", "give each service")]
    public void A_service_that_manages_docker_is_refused_with_what_replaces_it(string tool, string words) =>
        Translate(
                $$"""
                services:
                  tool: { {{tool}}, {{Socket}} }
                  web: {image: web, labels: [autoheal=true]}
                  db: {image: db, healthcheck: {test: 'true'} }
                """
            )
            .Says(MessageKind.Error, "or add --skip tool.")
            .Says(MessageKind.Error, words);

    [Theory]
    [InlineData("willfarrell/autoheal", "labels: {autoheal: true}", "restart unhealthy for 30s")]
    [InlineData(
        "nginxproxy/nginx-proxy",
        "environment: {VIRTUAL_HOST: 'a.example, b.example'}",
        "route \"b.example\" to tcp80"
    )]
    [InlineData(
        "jwilder/nginx-proxy",
        "environment: [VIRTUAL_HOST=a.example]\n    expose: [3000]",
        "route \"a.example\" to tcp3000"
    )]
    [InlineData(
        "nginxproxy/nginx-proxy",
        "environment: [VIRTUAL_HOST=a.example, VIRTUAL_PORT=81, VIRTUAL_PATH=/api/]\n    ports: ['8081:81', 82]",
        "route \"a.example/api\" to tcp81"
    )]
    public void The_line_that_a_refusal_gives_works_as_it_is(string image, string keys, string expected)
    {
        var project = $"services:\n  tool: {{image: {image}, {Socket}}}\n  web:\n    image: web\n    {keys}\n";
        var refusal = Assert.Single(Translate(project).Messages, it => it.Kind == MessageKind.Error).Text;
        var line = refusal[refusal.IndexOf("x-crux:", StringComparison.Ordinal)..(refusal.LastIndexOf(']') + 1)];

        Without($"{project}    {line}\n", "tool").Has(expected);
    }

    internal static Translation Without(string project, params string[] skipped) =>
        new MemoryFiles(project).TranslateWithout(skipped);
}
