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
    [InlineData("./pg/data:/db", "", "", "mount pg-data at \"/db\"")]
    [InlineData("./data:/db", "data/.gitkeep", "", "mount data at \"/db\"")]
    [InlineData("./data:/db", "data/table", "rows", "mount \"/srv/shop/data\" at \"/db\" snapshot")]
    [InlineData(
        "{type: bind, source: ./data, target: /db, x-crux: no-snapshot}",
        "data/table",
        "rows",
        "mount \"/srv/shop/data\" at \"/db\" snapshot never"
    )]
    [InlineData("/srv/films:/films", "", "", "mount \"/srv/films\" at \"/films\"")]
    [InlineData(
        "{type: bind, source: /srv/db, target: /db, x-crux: snapshot}",
        "",
        "",
        "mount \"/srv/db\" at \"/db\" snapshot"
    )]
    [InlineData("./app.db:/app.db", "app.db", "rows", "mount \"/srv/shop/app.db\" at \"/app.db\" snapshot")]
    [InlineData("./app.conf:/etc/app.conf", "", "", "mount \"/srv/shop/app.conf\" at \"/etc/app.conf\" snapshot")]
    [InlineData(
        "./app.conf:/etc/app.conf",
        "app.conf",
        "root ${dir};",
        "file \"/etc/app.conf\" = \"${secret.shipped.app.conf}\""
    )]
    [InlineData(
        "../app.conf:/app.conf",
        "../app.conf",
        "a=${b}\n",
        "file \"/app.conf\" = \"${secret.shipped.app.conf}\""
    )]
    [InlineData("./conf:/etc/app", "conf/a/b.conf", "x", "file \"/etc/app/a/b.conf\" = \"${secret.shipped.b.conf}\"")]
    [InlineData("./site:/srv:ro", "site/index.html", "x", "folder \"/srv\"")]
    [InlineData(
        "{type: bind, source: ./data, target: /db, x-crux: volume}",
        "data/table",
        "rows",
        "mount data at \"/db\""
    )]
    [InlineData("{type: tmpfs, target: /run, tmpfs: {size: 1m}}", "", "", "tmpfs \"/run\" 1MiB noexec")]
    public void What_a_mount_becomes_depends_on_what_is_there(string entry, string file, string text, string line) =>
        TranslateWeb($"volumes:\n  - {entry}", file.Length == 0 ? [] : [(file, text)]).Has(line);

    [Fact]
    public void The_choice_for_a_writable_bind_mount_is_always_told()
    {
        TranslateWeb("volumes: [./data:/db]").Says(MessageKind.Note, "is a volume on a node");
        TranslateWeb("volumes: [./data:/db]", ("data/table", "rows"))
            .Says(MessageKind.Todo, "may be data")
            .Says(MessageKind.Todo, "/etc/crux/consent");
        TranslateWeb("volumes: [./conf:/etc/app]", ("conf/a", "x")).Says(MessageKind.Note, "taken for configuration");
        TranslateWeb("volumes: [./site:/srv:ro]", ("site/a", new string('x', 300_000)))
            .Says(MessageKind.Note, "like an image");
    }

    [Fact]
    public void Named_volumes_belong_to_the_list_and_make_no_service_a_sidecar() =>
        Translate(Shared)
            .Has(
                "volume uploads",
                "volume cache",
                "run shop-web after shop-app at most 30s",
                "mount uploads at \"/srv\" read-only from image",
                "mount cache at \"/cache\" from image",
                "mount uploads at \"/up\" from image"
            );

    [Fact]
    public void Replicas_and_jobs_mount_the_one_named_volume() =>
        Translate(
                """
                services:
                  web: {image: a, scale: 2, volumes: ['data:/d'], depends_on: {seed: {condition: service_completed_successfully}}}
                  seed: {image: a, volumes: ['data:/s']}
                volumes: {data: }
                """
            )
            .Has(
                "run shop-web x2 after shop-seed",
                "once shop-seed",
                "mount data at \"/d\" from image",
                "mount data at \"/s\" from image"
            );

    [Theory]
    [InlineData("'data:/d'", "shared", "mount data at \"/d\" shared from image")]
    [InlineData("'data:/d:ro'", "shared", "mount data at \"/d\" read-only from image")]
    [InlineData(
        "{type: volume, source: data, target: /d, x-crux: shared}",
        "",
        "mount data at \"/d\" shared from image"
    )]
    [InlineData("{type: volume, source: data, target: /d, x-crux: no-snapshot}", "", "snapshot never")]
    [InlineData("'data:/d'", "no-snapshot", "snapshot never")]
    [InlineData("'data:/d'", "[shared, 'snapshot every \"0 3 * * *\" keep 5']", "snapshot every \"0 3 * * *\" keep 5")]
    public void A_volume_or_one_entry_says_that_it_is_shared_or_how_it_is_saved(
        string entry,
        string declared,
        string line
    ) =>
        Translate($"services: {{web: {{image: a, volumes: [{entry}]}}}}\nvolumes: {{data: {{x-crux: {declared}}}}}")
            .Has(line);

    [Theory]
    [InlineData("shard")]
    [InlineData("{copies: 2}")]
    [InlineData("'snapshot never } run evil1 {'")]
    public void Anything_else_on_a_volume_is_refused(string declared) =>
        Translate($"services: {{web: {{image: a, volumes: ['data:/d']}}}}\nvolumes: {{data: {{x-crux: {declared}}}}}")
            .Says(MessageKind.Error, "'x-crux' must be 'shared'");

    [Fact]
    public void A_service_on_every_node_has_a_volume_on_each() =>
        Translate("services: {web: {image: a, deploy: {mode: global}, volumes: ['data:/d']}}\nvolumes: {data: }")
            .Has("run shop-web on all", "volume data at \"/d\" from image");

    [Theory]
    [InlineData("shop-db.0.data", "", true)]
    [InlineData("shop-db.0.data", "shop-sql.0.data", false)]
    [InlineData("shop-eu-db.0.data", "", false)]
    [InlineData("blog-db.0.data", "", false)]
    [InlineData("shop-db.0.logs", "", false)]
    public void Data_of_a_deleted_list_is_found_after_a_rename(string id, string own, bool isFound)
    {
        var next = KhanList.Read(
            Translate("services: {sql: {image: a, volumes: ['data:/d']}}\nvolumes: {data: }").Text
        );
        var other = KhanList.Read(
            Translate("name: shop-eu\nservices: {db: {image: a, volumes: ['data:/d']}}\nvolumes: {data: }").Text
        );

        var found = VolumeChanges.FindUnused("shop", next, [id, own], named: [], [other]).ToList();

        Assert.Equal(isFound ? 1 : 0, found.Count);
        Assert.All(found, change => Assert.Contains(id, change.Text));
    }

    [Fact]
    public void The_volume_of_an_image_is_the_one_that_naming_its_path_gives()
    {
        var kept = WithImageVolume("services: {web: {image: web}}");

        Assert.Equal(TranslateWeb("volumes: [/var/db]").Lines(), kept.Lines());
        Assert.Equal(["/var/db"], VolumeChanges.AnonymousPathsOf(KhanList.Read(kept.Text).Services[0], "web"));
    }

    [Fact]
    public void Each_instance_has_the_volume_of_its_image_by_itself()
    {
        WithImageVolume(
                "services: {app: {image: a, volumes: ['up:/u']}, web: {image: a, volumes: ['up:/u']}}\nvolumes: {up: }"
            )
            .Has("run shop-web", "volume web-var-db at \"/var/db\" from image");
        WithImageVolume("services: {web: {image: a, scale: 2}}")
            .Has("run shop-web x2", "volume web-var-db at \"/var/db\" from image");
    }

    [Fact]
    public void A_shared_file_system_and_the_order_of_an_update_reach_the_list() =>
        TranslateWeb(
                "volumes: [{type: bind, source: /srv/nfs, target: /up, x-crux: shared}]\ndeploy: {update_config: {order: stop-first}}"
            )
            .Has("mount \"/srv/nfs\" at \"/up\" shared", "stop-first");

    [Fact]
    public void A_missing_colon_is_pointed_out() =>
        TranslateWeb("volumes: [pgdata/data]").Says(MessageKind.Note, "no absolute path");

    [Fact]
    public void A_volume_can_name_the_service_whose_data_it_takes_over() =>
        Translate(
                "services: {a: {image: a, volumes: ['vol:/d']}, b: {image: a, volumes: ['vol:/d']}}\nvolumes: {vol: {x-crux: {owner: b}}}"
            )
            .Has("volume vol of shop-b");

    private static Translation WithImageVolume(string compose)
    {
        var files = new MemoryFiles(compose);
        var declared = new Dictionary<string, List<string>> { ["shop-web"] = ["/var/db"] };
        return Translation.Of(
            ComposeProject.Load(new([$"{Folder}/compose.yaml"]), files),
            files,
            imageVolumes: declared
        );
    }
}
