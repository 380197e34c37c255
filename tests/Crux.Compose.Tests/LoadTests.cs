using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class LoadTests
{
    [Fact]
    public void Limits_and_both_targets_come_from_the_extension()
    {
        var web = Read(With("min 2, max 9, scale by cpu 70%, scale by requests 20").Has("run shop-web min 2 max 9"));

        Assert.Equal((70, 20), (web.Program.Load.CpuPercent, web.Program.Load.Requests));
    }

    [Fact]
    public void A_service_that_sleeps_calls_others_by_name_and_has_no_name_itself()
    {
        var translation = With("sleep after 10m");
        var list = KhanList.Read(translation.Has("sleep after 10m").Text);

        translation.Says(MessageKind.Note, "can't call it as 'web'");
        Assert.Equal(["shop-db"], list.Networks.Members.Select(it => it.Service));
        Assert.Contains(("shop-db", "db"), list.Networks.NamesOf(Read(translation)));
    }

    [Fact]
    public void Scaling_without_a_limit_is_an_error() => With("scale by cpu 70%").Says(MessageKind.Error, "no 'max'");

    [Theory]
    [InlineData("environment: {URL: 'http://web/api'}")]
    [InlineData("environment: {URL: 'redis://me:secret@web'}")]
    [InlineData("environment: [API_HOST=web]")]
    [InlineData("environment: {TARGETS: 'db:5432,WEB:80'}")]
    [InlineData("command: sh -c 'curl -fsS web/cron'")]
    [InlineData("entrypoint: [/agent, --host, web]")]
    [InlineData("healthcheck: {test: 'wget -q http://web'}")]
    [InlineData("volumes: ['./site.conf:/etc/site.conf:ro']", "location / { proxy_pass http://web; }")]
    [InlineData("volumes: ['./site.conf:/etc/site.conf:ro']", "upstream pool { server web; }")]
    [InlineData("volumes: ['./site.conf:/etc/site.conf:ro']", ":80 {\n  reverse_proxy web\n}")]
    [InlineData("volumes: ['./site.conf:/etc/site.conf:ro']", "fastcgi_pass web:9000;")]
    public void A_service_that_another_calls_by_name_cannot_sleep(string lines, string file = "") =>
        WithOther(lines, file).Says(MessageKind.Error, "because 'other' calls it as 'web' (compose.yaml:4)");

    [Fact]
    public void An_alias_counts_as_its_name() =>
        WithOther("environment: {URL: 'http://api.shop'}").Says(MessageKind.Error, "calls it as 'api.shop'");

    [Theory]
    [InlineData("depends_on: [web]")]
    [InlineData("links: ['web:backend']")]
    public void A_service_that_another_depends_on_cannot_sleep(string lines) =>
        WithOther(lines).Says(MessageKind.Error, "because 'other' has it in 'depends_on' or 'links'");

    [Theory]
    [InlineData("environment: {POSTGRES_DB: web, POSTGRES_USER: web, DB_PASS: web}")]
    [InlineData("environment: {URL: 'postgres://web:1234@db/web'}")]
    [InlineData("environment: {URL: 'https://web.example:443', IMAGE: 'registry/web:10'}")]
    [InlineData("environment: {URL: 'http://web'}\n    networks: [back]")]
    [InlineData("environment: {URL: 'http://web'}\n    extra_hosts: ['web=192.0.2.1']")]
    [InlineData("volumes: ['./site.conf:/etc/site.conf:ro']", "# proxy_pass http://web;\nserver_name web;")]
    public void The_same_word_with_another_meaning_lets_it_sleep(string lines, string file = "") =>
        WithOther(lines, file).Has("sleep after 10m");

    [Fact]
    public void A_published_port_is_refused_once_in_the_words_of_Compose()
    {
        var translation = TranslateWeb("ports: ['8000:8000']\nx-crux: ['route \"shop.example\"', sleep after 10m]");

        var error = Assert.Single(translation.Messages, it => it.Kind == MessageKind.Error);
        Assert.Equal(4, error.Place.Line);
        Assert.Contains("from 'ports' to 'expose'", error.Text);
    }

    [Theory]
    [InlineData("", 3)]
    [InlineData(", min 2", 2)]
    [InlineData(", sleep after 10m", 0)]
    public void Replicas_are_the_minimum_of_a_service_that_scales_and_has_no_other(string more, int min)
    {
        var translation = TranslateWeb(
            $"expose: [80]\ndeploy: {{replicas: 3}}\nx-crux: ['route \"shop.example\"', max 9, scale by requests 5{more}]"
        );

        var web = KhanList.Read(translation.Has("scale by requests 5").Text).Services[0];
        Assert.Equal((min, 9), (web.Min, web.Max));
    }

    private static Translation WithOther(string lines, string file = "") =>
        Translate(
            $$$"""
            services:
              other:
                image: other
                {{{lines}}}
              web:
                image: web
                expose: [80]
                networks: {default: {aliases: [api.shop]}}
                x-crux: ['route "shop.example"', sleep after 10m]
            networks:
              back:
            """,
            ("site.conf", file)
        );

    private static Khan.Model.Service Read(Translation translation) => KhanList.Read(translation.Text).Services[1];

    private static Translation With(string items) =>
        Translate(
            $$"""
            services:
              db: {image: postgres}
              web:
                image: web
                cpus: 0.5
                expose: [80]
                x-crux: ['route "shop.example"', {{items}}]
            """
        );
}
