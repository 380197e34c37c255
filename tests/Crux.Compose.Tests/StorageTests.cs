using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class StorageTests
{
    private const string Shared = """
        services:
          web: {image: a, volumes: ["uploads:/srv:ro", "cache:/cache"], depends_on: [app]}
          app: {image: b, volumes: ["uploads:/up"]}
        volumes: {uploads: , cache: }
        """;

    [Theory]
    [InlineData("/data", "", "", "volume web-data at \"/data\" from image")]
    [InlineData("./pg/data:/db", "", "", "volume pg-data at \"/db\"")]
    [InlineData("./data:/db", "data/.gitkeep", "", "volume data at \"/db\"")]
    [InlineData("./data:/db", "data/table", "rows", "mount \"/srv/shop/data\" at \"/db\"")]
    [InlineData("./app.db:/app.db", "app.db", "rows", "mount \"/srv/shop/app.db\" at \"/app.db\"")]
    [InlineData("./app.conf:/etc/app.conf", "", "", "mount \"/srv/shop/app.conf\" at \"/etc/app.conf\"")]
    [InlineData("./app.conf:/etc/app.conf", "app.conf", "root ${dir};", "file \"/etc/app.conf\" from \"app.conf\" verbatim")]
    [InlineData("../app.conf:/app.conf", "../app.conf", "a=${b}\n", "file \"/app.conf\" = \"a=$${b}\\n\"")]
    [InlineData("./conf:/etc/app", "conf/a/b.conf", "x", "files \"/etc/app\" from \"conf\"")]
    [InlineData("./site:/srv:ro", "site/index.html", "x", "files \"/srv\" from \"site\"")]
    [InlineData("{type: bind, source: ./data, target: /db, x-crux: volume}", "data/table", "rows", "volume data at \"/db\"")]
    [InlineData("{type: tmpfs, target: /run, tmpfs: {size: 1m}}", "", "", "tmpfs \"/run\" 1MiB")]
    public void What_a_mount_becomes_depends_on_what_is_there(string entry, string file, string text, string line) =>
        TranslateWeb($"volumes:\n  - {entry}", file.Length == 0 ? [] : [(file, text)]).Has(line);

    [Fact]
    public void The_choice_for_a_writable_bind_mount_is_always_told()
    {
        TranslateWeb("volumes: [./data:/db]").Says(MessageKind.Note, "becomes a volume");
        TranslateWeb("volumes: [./data:/db]", ("data/table", "rows")).Says(MessageKind.Todo, "may be data").Says(MessageKind.Todo, "/etc/crux/consent");
        TranslateWeb("volumes: [./conf:/etc/app]", ("conf/a", "x")).Says(MessageKind.Note, "taken for configuration");
        TranslateWeb("volumes: [./site:/srv:ro]", ("site/a", new string('x', 300_000))).Says(MessageKind.Todo, "too large");
    }

    [Fact]
    public void Services_that_share_a_volume_run_together_with_networks_of_their_own()
    {
        var translation = Translate(Shared).Has(
            "run shop-web beside shop-app after shop-app",
            "volume uploads of shop-app at \"/srv\" read-only from image",
            "volume cache of shop-app at \"/cache\" from image",
            "volume uploads at \"/up\" from image",
            "volume cache");
        Assert.All(KhanList.Read(translation.Text).Services, service => Assert.True(service.Program.Network.IsPrivate));
    }

    [Fact]
    public void Replicas_are_not_given_separate_copies_of_a_named_volume() =>
        Translate("services: {web: {image: a, scale: 2, volumes: ['data:/d']}}\nvolumes: {data: }").Says(MessageKind.Error, "not share one");

    [Theory]
    [InlineData("db: {image: b, volumes: ['data:/d']}", "")]
    [InlineData("db: {image: b, volumes: ['data:/elsewhere']}", "")]
    [InlineData("other: {image: b}", "")]
    [InlineData("sql: {image: b, volumes: ['data:/d']}", "shop-db.0.data")]
    [InlineData("db: {image: b, volumes: ['/srv/d:/d']}", "shop-db.0.data")]
    [InlineData("db: {image: b, volumes: ['data:/d'], depends_on: [a]}, a: {image: b, volumes: ['data:/d']}", "shop-db.0.data")]
    public void A_change_that_leaves_data_behind_is_found(string services, string volume)
    {
        var found = VolumeChanges.Find(ListOf("db: {image: a, volumes: ['data:/d']}"), ListOf(services)).ToList();

        Assert.Equal(volume.Length == 0 ? 0 : 1, found.Count);
        Assert.All(found, change => Assert.Contains(volume, change.Text));

        static KhanList ListOf(string services) => KhanList.Read(Translate($"services: {{{services}}}\nvolumes: {{data: }}").Has().Text);
    }

    [Fact]
    public void A_volume_can_name_its_owner() =>
        Translate("services: {a: {image: a, volumes: ['vol:/d']}, b: {image: a, volumes: ['vol:/d']}}\nvolumes: {vol: {x-crux: {owner: b}}}").Has("run shop-a beside shop-b");
}
