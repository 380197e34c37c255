using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class BuildTests
{
    [Theory]
    [InlineData("image: acme/shop", "acme/shop")]
    [InlineData("image: 'acme/shop:latest'", "docker.io/acme/shop")]
    [InlineData("user: app", "shop-web")]
    public void A_service_that_names_the_image_of_a_build_runs_that_build(string keys, string image)
    {
        var translation = Translate($"services: {{worker: {{image: {image}}}, web: {{build: ., {keys}}}}}");

        var images = translation.Lines().Where(line => line.StartsWith("image ", StringComparison.Ordinal));
        Assert.Equal(["image \"./shop-web.image.tar\"", "image \"./shop-web.image.tar\""], images);
        Assert.Single(translation.Builds);
    }

    [Theory]
    [InlineData("''")]
    [InlineData("'${PLATFORM:-}'")]
    public void An_empty_platform_is_none(string platform)
    {
        var translation = Translate(
            $"services: {{web: {{build: ., platform: {platform}}}, db: {{image: db, platform: {platform}}}}}"
        );

        Assert.DoesNotContain(translation.Lines(), line => line.Contains("arch ==", StringComparison.Ordinal));
        Assert.DoesNotContain(translation.Builds[0].Arguments, it =>
            it.StartsWith("--platform", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Another_tag_is_pulled() =>
        Translate("services: {web: {build: ., image: acme/shop}, old: {image: 'acme/shop:1'}}")
            .Has("image \"acme/shop:1\"");

    [Theory]
    [InlineData("web: {build: ., image: acme/shop, profiles: [dev]}, worker: {image: acme/shop}", "its profile is off")]
    [InlineData("worker: {image: acme/shop, pull_policy: never}", "forbids pulling")]
    [InlineData("worker: {image: docker.io/acme/shop, pull_policy: never}", "forbids pulling")]
    public void An_image_that_is_meant_to_be_local_is_never_pulled(string services, string words) =>
        Translate($"services: {{{services}}}").Says(MessageKind.Error, words);

    [Fact]
    public void An_image_that_a_script_has_pulled_comes_from_the_registry_that_it_names() =>
        Translate("services: {worker: {image: registry.example/shop, pull_policy: never}}")
            .Has("image \"registry.example/shop\"")
            .Says(MessageKind.Note, "from the registry that it names");

    [Fact]
    public void A_dockerfile_can_start_from_the_build_of_a_dependency()
    {
        var builds = Translate(
            "services: {web: {build: web, depends_on: [base]}, base: {build: base, image: acme/base}}"
        ).Builds;

        var first = builds.MinBy(build => build.Depth)!;
        Assert.Equal("base", first.Service);
        Assert.Contains("--tag=acme/base", first.Arguments);
    }
}
