using Crux.Intent;
using Crux.Operations.Lists;
using Crux.Operations.Registries;

namespace Crux.Cli.Tests.Registries;

public sealed class ImageReuseTests
{
    private static readonly string Digest = $"sha256:{new string('1', 64)}";
    private static readonly TagAnswer Old = new TagAnswer.Found(Digest),
        New = new TagAnswer.Found("sha256:02"),
        Down = new TagAnswer.Unavailable("It is down.");

    [Fact]
    public void An_index_stands_only_for_the_image_of_the_wanted_processor()
    {
        var held = Held("db:1", Digest, isOwn: false);

        Assert.NotNull(new ImageReuse(new("db:other", null), held, "arm64").FindCurrent(Old));
        Assert.NotNull(new ImageReuse(new("db:1", "arm64"), held, "x64").FindCurrent(Old));
        Assert.Null(new ImageReuse(new("db:1", null), held, "x64").FindCurrent(Old));
        Assert.Null(new ImageReuse(new("db:1", null), held, "x64").FindSubstitute(Down));
    }

    [Fact]
    public void The_old_image_stands_in_only_while_no_newer_one_is_known()
    {
        var reuse = new ImageReuse(new("db:1", null), Held("db:1", Digest), "arm64");

        Assert.NotNull(reuse.FindSubstitute(Down));
        Assert.Null(reuse.FindSubstitute(New));
        Assert.True(reuse.HasMoved(New));
        Assert.False(reuse.HasMoved(Old));
    }

    [Fact]
    public void A_list_without_digests_needs_one_pull_and_stands_in_until_then()
    {
        var reuse = new ImageReuse(new("db:1", null), Held("db:1", digest: null), "arm64");

        Assert.Null(reuse.FindCurrent(Old));
        Assert.False(reuse.HasMoved(New));
        Assert.NotNull(reuse.FindSubstitute(New));
    }

    [Fact]
    public void A_tag_that_had_moved_before_its_digest_was_recorded_needs_no_further_pull() =>
        Assert.True(new ImageReuse(new("db:1", null), Held("db:1", digest: ""), "arm64").HasMoved(New));

    [Fact]
    public void A_tag_beside_a_digest_says_nothing_about_that_tag()
    {
        var reuse = new ImageReuse(new("db:1", null), Held($"db:1@{Digest}", digest: null), "arm64");

        Assert.NotNull(reuse.FindCurrent(Old));
        Assert.Null(reuse.FindSubstitute(Down));
    }

    private static List<HeldImage> Held(string image, string? digest, bool isOwn = true)
    {
        var body = new ListBody
        {
            Source = $"run db1 {{\n image \"{image}\"\n}}",
            Artifacts =
            {
                new ListArtifact { Instance = "db1_0", Arch = "arm64" },
            },
        };
        if (digest is not null)
            body.Origins.Add(new TagOrigin { Instance = "db1_0", Digest = digest });
        return [.. HeldImage.AllOf(body, isOwn)];
    }
}
