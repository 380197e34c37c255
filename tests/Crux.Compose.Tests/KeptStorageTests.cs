using Crux.Khan;

namespace Crux.Compose.Tests;

/// <summary>What a project has in the flock decides what its paths become, and not the deployer's disk.</summary>
public sealed class KeptStorageTests
{
    private const string Project = "services: {db: {image: a, volumes: ['./data:/d']}}";
    private const string External = "services: {db: {image: a, volumes: ['pg:/d']}}\nvolumes: {pg: {external: true}}";

    [Theory]
    [InlineData("/srv/shop/data")]
    [InlineData("/builds/17/shop/data")]
    public void A_fresh_checkout_keeps_the_mount(string source)
    {
        var line = $"mount \"{source}\" at \"/d\"";

        Translate(Project, Applied($"run shop-db {{ {line} }}")).Has($"{line} snapshot");
        Translate(Project, new(null, [], [("shop-db", source)])).Has($"{line} snapshot");
        Translate(Project, Applied($"run shop-db {{ {line} }}"), ("data/copy", "x")).Has($"{line} snapshot");
    }

    [Fact]
    public void Paths_that_end_alike_keep_their_own_mounts()
    {
        string[] lines = ["mount \"/old/db/data\" at \"/a\" snapshot", "mount \"/old/data\" at \"/b\" snapshot"];

        Translate(
                "services: {db: {image: a, volumes: ['./db/data:/a', './data:/b']}}",
                Applied($"run shop-db {{\n{string.Join('\n', lines)}\n}}")
            )
            .Has(lines);
    }

    [Fact]
    public void A_folder_that_has_got_files_stays_a_volume()
    {
        const string Line = "mount data at \"/d\"";
        var first = Translate(Project, new(null, [], [])).Has(Line);

        Translate(Project, Applied(first.Text), ("data/file", "x")).Has(Line);
        Translate(Project, new(null, [("shop-db", "data")], []), ("data/file", "x")).Has(Line);
        Translate(Project, new(null, [("blog-db", "data")], []), ("data/file", "x"))
            .Has("mount \"/srv/shop/data\" at \"/d\" snapshot");
    }

    [Fact]
    public void Shipped_files_that_are_missing_do_not_become_an_empty_volume()
    {
        const string WithSettings = "services: {db: {image: a, volumes: ['./conf:/etc/db']}}";
        var first = Translate(WithSettings, new(null, [], []), ("conf/a.conf", "x")).Has();

        Translate(WithSettings, Applied(first.Text)).Says(MessageKind.Error, "./conf has no files here");
    }

    [Fact]
    public void An_external_volume_must_exist()
    {
        Translate(External, new(null, [("blog-db", "pg")], []))
            .Says(MessageKind.Error, "the flock has none of that name");
        Translate(External, new(null, [("shop-db", "pg")], [])).Has("mount pg at \"/d\" from image");
    }

    [Theory]
    [InlineData("backup", "volume files")]
    [InlineData("archive", "volume files of shop-backup")]
    public void What_a_main_service_kept_for_its_sidecar_becomes_a_named_volume_in_place(
        string main,
        string declaration
    )
    {
        const string Released = """
            run shop-backup { image "a"
              volume files at "/files" from image
              volume web-tmp }
            run shop-web beside shop-backup { image "a"
              volume files of shop-backup at "/files" from image
              volume web-tmp of shop-backup at "/tmp" from image }
            """;
        var compose =
            $"services: {{{main}: {{image: a, volumes: ['files:/files']}}, web: {{image: a, volumes: ['files:/files', /tmp]}}}}\nvolumes: {{files: }}";
        var stored = new StoredData(
            KhanList.Read(Released),
            [("shop-backup", "files"), ("shop-backup", "web-tmp")],
            []
        );

        var first = Translate(compose, stored).Has(declaration, "run shop-web", "mount web-tmp at \"/tmp\" from image");

        Assert.Equal(
            first.Text,
            Translate(compose, Applied(first.Text) with { NamedVolumes = ["files", "web-tmp"] }).Text
        );
    }

    private static StoredData Applied(string list) => new(KhanList.Read(list), [], []);

    private static Translation Translate(string compose, StoredData stored, params (string Name, string Text)[] others)
    {
        var files = new MemoryFiles(compose, others);
        var options = new ComposeOptions([$"{MemoryFiles.Folder}/compose.yaml"]) { Stored = stored };
        return Translation.Of(ComposeProject.Load(options, files), files);
    }
}
