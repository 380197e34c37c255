using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class CopiesTests
{
    private const string Services = """
        services:
          db: {image: a, volumes: ["pgdata:/data", "/cache"]}
          web: {image: b, volumes: ["uploads:/media"]}

        """;

    [Theory]
    [InlineData("copies 2 size 50GiB")]
    [InlineData("[no-snapshot, copies 2 size 50 GB]")]
    public void A_volume_gets_two_copies_and_the_anonymous_ones_of_its_service_follow(string extension) =>
        Translate(Services + $"volumes: {{uploads: , pgdata: {{x-crux: {extension}}}}}")
            .Has(
                "volume pgdata copies 2 size 50GiB",
                "volume uploads",
                "volume db-cache at \"/cache\" from image copies 2 size 1GiB"
            );

    [Fact]
    public void The_top_of_a_file_speaks_for_all_volumes_that_say_nothing_else()
    {
        const string Top = "x-crux: [copies 2 size 10GiB, ingress on all]\n";

        Translate(Services + Top + "volumes: {uploads: , pgdata: {x-crux: size 50GiB}}")
            .Has("volume pgdata copies 2 size 50GiB", "volume uploads copies 2 size 10GiB");
        Translate(Services + Top + "volumes: {uploads: , pgdata: {x-crux: copies 1}}")
            .Has("volume pgdata", "volume db-cache at \"/cache\" from image");
    }

    [Fact]
    public void An_entry_in_its_long_form_takes_the_words() =>
        TranslateWeb("volumes: [{type: bind, source: ./data, target: /data, x-crux: copies 2 size 2GiB}]")
            .Has("volume data copies 2 size 2GiB");

    [Fact]
    public void A_service_on_every_node_keeps_one_copy_and_is_told() =>
        Translate("x-crux: copies 2 size 1GiB\nservices: {log: {image: a, deploy: {mode: global}, volumes: [/spool]}}")
            .Has("volume log-spool at \"/spool\" from image")
            .Says(MessageKind.Note, "does not fail over");

    [Theory]
    [InlineData("volumes: {uploads: , pgdata: {x-crux: copies 2}}", "needs a size")]
    [InlineData("volumes: {uploads: , pgdata: {x-crux: size 5GiB}}", "Write 'copies 2 size 5GiB'")]
    [InlineData("volumes: {uploads: , pgdata: {x-crux: copies 2 size 5GiB shared}}", "Write a list")]
    [InlineData("volumes: {uploads: , pgdata: {x-crux: {copies: 2, size: 5GiB}}}", "'copies 2 size 50GiB'")]
    [InlineData("volumes: {uploads: , pgdata: }\nx-crux: size 5GiB", "for all volumes")]
    [InlineData("  c: {image: c, x-crux: copies 2 size 5GiB}\nvolumes: {uploads: , pgdata: }", "belongs to volumes")]
    [InlineData(
        "volumes: {uploads: , pgdata: {x-crux: copies 2 size 5GiB, driver_opts: {type: none, o: bind, device: /srv}}}",
        "Only a volume can have two copies"
    )]
    public void A_mistake_is_named_with_what_to_write(string rest, string words) =>
        Translate(Services + rest).Says(MessageKind.Error, words);
}
