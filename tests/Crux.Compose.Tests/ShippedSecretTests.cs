using System.Text;
using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>The role view can read a list, so that has the content of no file, whatever the file looks like.</summary>
public sealed class ShippedSecretTests
{
    private const string Harmless = "ann,quince-4711";

    private static readonly string Large = new('x', 400 << 10);

    [Fact]
    public void No_file_of_a_random_project_is_in_its_list()
    {
        var random = new Random(119);
        for (var round = 0; round < 40; round++)
        {
            var counts = Enumerable.Range(0, random.Next(1, 6)).Select(_ => random.Next(1, 20)).ToList();
            var names = counts.SelectMany((count, folder) => Enumerable.Range(0, count).Select(n => $"d{folder}/{n}"));
            var entries = counts.Select((_, n) => random.Next(2) == 0 ? $"./d{n}:/d{n}:ro" : $"./d{n}/0:/d{n}/file:ro");
            var files = new MemoryFiles(
                $"services: {{web: {{image: a, configs: [c], volumes: [{string.Join(", ", entries)}]}}}}\nconfigs: {{c: {{file: d0/0}}}}",
                [.. names.Select(name => (name, Harmless))]
            );
            foreach (var name in names.Where(name => name != "d0/0" && random.Next(20) == 0))
                files.Write(name, random.Next(2) == 0 ? [0] : Encoding.UTF8.GetBytes(Large));

            var translation = files.Translate().Has();

            var program = Assert.Single(KhanList.Read(translation.Text).Services).Program;
            Assert.Empty(program.TemplateSources);
            Assert.Empty(program.Container.Mounts);
            Assert.Equal(program.Folders.Select(folder => folder.Source), program.PrivateSources);
            Assert.DoesNotContain(Harmless, translation.Text + string.Concat(translation.Messages));
        }
    }

    [Fact]
    public void A_text_that_is_too_long_for_one_secret_becomes_several()
    {
        var text = string.Concat(Enumerable.Repeat("# é€😀\r\n", 6_000));

        var translation = TranslateWeb("volumes: [./redis.conf:/redis.conf]", ("redis.conf", text));

        translation.Has(
            "file \"/redis.conf\" = \"${secret.shipped.redis.conf}${secret.shipped.redis.conf.2}${secret.shipped.redis.conf.3}\""
        );
        var sealedParts = translation.Secrets.Select(secret => Encoding.UTF8.GetBytes(secret.Value!)).ToList();
        Assert.Equal(Encoding.UTF8.GetBytes(text), sealedParts.SelectMany(part => part));
        Assert.All(sealedParts, part => Assert.InRange(part.Length, 1, 32 << 10));
    }

    [Theory]
    [InlineData("site/staff/list.csv")]
    [InlineData("site/staff")]
    public void What_not_all_may_read_is_taken_out_of_an_archive(string closed)
    {
        var files = Site();
        Assert.Empty(files.Translate().Has("files \"/site\" from \"site\" private").Secrets);

        files.Private.Add(closed);

        var translation = files.Translate().Has("files \"/site\" from \"site\" private");
        Assert.Equal(Harmless, Assert.Single(translation.Secrets).Value);
    }

    [Theory]
    [InlineData("site/big.js")]
    [InlineData("site")]
    public void If_it_cannot_be_a_secret_the_folder_is_not_shipped(string closed)
    {
        var files = Site();
        files.Private.Add(closed);

        files
            .Translate()
            .Has("mount \"/srv/shop/site\" at \"/site\" read-only")
            .Says(MessageKind.Todo, "closed to other users");
    }

    [Fact]
    public void The_disk_tells_the_mode_of_a_folder()
    {
        var folder = Directory.CreateTempSubdirectory();
        var mode = new DiskFiles(_ => (0, 0)).Find(folder.FullName)!.Mode;
        folder.Delete();

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, mode);
    }

    [Fact]
    public void A_folder_that_only_git_fills_can_be_applied_again()
    {
        var files = new MemoryFiles("services: {web: {image: a, volumes: ['./ca:/ca:ro']}}", ("ca/own/.gitkeep", ""));
        var first = files.Translate().Has("folder \"/ca\"", "folder \"/ca/own\"");
        ComposeOptions options = new([$"{Folder}/compose.yaml"]) { Stored = new(KhanList.Read(first.Text), [], []) };

        Assert.Equal(first.Lines(), Translation.Of(ComposeProject.Load(options, files), files).Lines());
    }

    private static MemoryFiles Site() =>
        new(
            "services: {web: {image: a, volumes: ['./site:/site:ro']}}",
            ("site/big.js", Large),
            ("site/staff/list.csv", Harmless)
        );
}
