using Crux.Operations.Registries;

namespace Crux.Cli.Tests.Registries;

public sealed class RegistriesConfTests
{
    private const string Conf = """
        unqualified-search-registries = [
          "quay.io", # the first [of two]
          "docker.io",
        ]
        [[registry]]
        location = "docker.io"
        [[registry.mirror]]
        location = "mirror.example/hub"
        insecure = true
        [[registry.mirror]]
        location = "digests.example"
        pull-from-mirror = "digest-only"
        [[registry]]
        prefix = "docker.io/acme"
        location = "acme.example:5000/own"
        [[registry]]
        prefix = "*.blocked.example"
        blocked = true
        [[registry]]
        location = "tags.example"
        [[registry.mirror]]
        location = "mirror.example/tags"
        pull-from-mirror = "tag-only"
        """;

    [Theory]
    [InlineData("nginx", "mirror.example/hub/library/nginx:latest!", "docker.io/library/nginx:latest")]
    [InlineData("index.docker.io/acme/shop:2", "acme.example:5000/own/shop:2")]
    [InlineData("acmecorp/shop:2", "mirror.example/hub/acmecorp/shop:2!", "docker.io/acmecorp/shop:2")]
    [InlineData("localhost:5000/shop", "localhost:5000/shop:latest!")]
    [InlineData("127.0.0.1.example/shop", "127.0.0.1.example/shop:latest")]
    [InlineData("a.blocked.example/shop")]
    [InlineData("tags.example/shop")]
    public void A_tag_is_looked_up_where_skopeo_would_pull_it(string name, params string[] expected)
    {
        var sources = new RegistriesConf(Conf).SourcesOf(ImageReference.Read(name)!);

        Assert.Equal(expected, sources.Select(it => $"{it.Reference}{(it.IsInsecure ? "!" : "")}"));
    }

    [Theory]
    [InlineData(Conf, "nginx")]
    [InlineData(
        "[registries.search]\nregistries = ['quay.io']\n[registries.insecure]\nregistries = ['a.example']",
        "a.example/b"
    )]
    public void The_settings_for_a_build_search_only_docker_hub_and_keep_the_rest(string text, string name)
    {
        var written = new RegistriesConf(text).WithDockerHubSearch();

        Assert.Contains("registries = ['docker.io']", written);
        Assert.DoesNotContain("quay.io", written);
        Assert.True(new RegistriesConf(written).SourcesOf(ImageReference.Read(name)!)[0].IsInsecure);
    }

    [Theory]
    [InlineData("fedora:40", "", true)]
    [InlineData("node:22", "", false)]
    [InlineData("nginx", "", false)]
    [InlineData("fedora", "[aliases]\nfedora = ''", false)]
    [InlineData("nginx", "unqualified-search-registries = ['quay.io']", true)]
    public void A_drop_in_may_lead_a_short_name_away_from_docker_hub(string name, string own, bool isDiverted)
    {
        const string Aliases = "[aliases]\n\"fedora\" = 'fedora.example/fedora'\n\"node\" = 'docker.io/library/node'";

        Assert.Equal(isDiverted, new RegistriesConf("", Aliases, own).Diverts(name));
    }

    [Fact]
    public void The_images_of_a_dockerfile_are_found_and_its_stages_are_not()
    {
        const string Dockerfile = """
            ARG BASE=centos
            ARG V="7"
            # FROM comment
            from --platform=$BUILDPLATFORM \
              ${BASE}:$V as Build
            FROM scratch
            ARG V
            COPY --from=build /a /a
            COPY --from=0 /a /a
            COPY --chown=1 --from=leap:${V} /a /a
            RUN --mount=type=bind,from=${TOOL:-tool},target=/t echo --from=word
            """;

        var images = DockerfileImages.Find(Dockerfile, new Dictionary<string, string> { ["BASE"] = "fedora" });

        Assert.Equal([("${BASE}:$V", "fedora:7"), ("leap:${V}", "leap:7"), ("${TOOL:-tool}", "tool")], images);
    }
}
