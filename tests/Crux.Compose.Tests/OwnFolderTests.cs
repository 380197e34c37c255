using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>A project's own folders need no consent, unless they may hold data.</summary>
public sealed class OwnFolderTests
{
    private static readonly string Large = new('x', 400 << 10);

    private static Translation Ready(Translation translation)
    {
        Assert.DoesNotContain(translation.Messages, it => it.Kind != MessageKind.Note);
        return translation;
    }

    private static Translation With(string compose, StoredData? stored, params (string, string)[] others)
    {
        var files = new MemoryFiles(compose, others);
        ComposeOptions options = new([$"{Folder}/compose.yaml"])
        {
            Stored = stored,
            Variable = name => name == "HOME" ? "/staff/ann" : null,
        };
        return Translation.Of(ComposeProject.Load(options, files), files);
    }

    [Theory]
    [InlineData("./site:/site:ro", "site/big.js", "files \"/site\" from \"site\" private")]
    [InlineData("./app.jar:/app.jar:ro", "app.jar", "files \"/app.jar\" from \"app.jar\" private")]
    public void What_is_too_large_for_a_list_is_shipped_like_an_image(string entry, string file, string line) =>
        Ready(TranslateWeb($"volumes: ['{entry}']", (file, Large))).Has(line).Says(MessageKind.Note, "like an image");

    [Fact]
    public void What_many_services_have_goes_into_archives_before_it_fills_the_store()
    {
        var services = Enumerable
            .Range(0, 20)
            .Select(n => $"s{n}: {{image: a, volumes: ['./conf:/conf:ro', './a.conf:/a.conf:ro']}}");
        var text = new string('x', 100 << 10);

        var translation = Translate($"services: {{{string.Join(", ", services)}}}", ("conf/a", text), ("a.conf", text));

        Assert.InRange(Ready(translation).Secrets.Sum(secret => secret.Value!.Length), 1, 1 << 20);
        Assert.Equal(40, translation.Lines().Count(line => line.Split(' ')[0] is "file" or "files"));
    }

    [Fact]
    public void A_secret_in_a_large_folder_gets_a_line_of_its_own()
    {
        var translation = TranslateWeb(
            "volumes: ['./site:/site:ro']",
            ("site/lib.min.js", $"password:e,{Large}"),
            ("site/conf/db.js", "postgres://app:pear@db")
        );

        Ready(translation)
            .Has("files \"/site\" from \"site\" private", "file \"/site/conf/db.js\" = \"${secret.db.js}\"");
        Assert.Equal("postgres://app:pear@db", Assert.Single(translation.Secrets).Value);
    }

    [Theory]
    [InlineData("./site:/site:ro", "site/lib.js", "-----BEGIN PRIVATE KEY-----", "seems to hold a secret")]
    [InlineData("./a.p12:/a.p12:ro", "a.p12", "\0", "seems to hold a secret")]
    [InlineData("./site:/site:ro", "site/shop.sqlite", "", "may be data")]
    [InlineData("./site:/site", "site/a.html", "", "may be data")]
    public void What_may_be_secret_or_data_is_not_shipped(string entry, string file, string start, string words) =>
        TranslateWeb($"volumes: ['{entry}']", (file, start + Large)).Says(MessageKind.Todo, words);

    [Theory]
    [InlineData("./data")]
    [InlineData("./data/films")]
    public void What_another_service_writes_is_not_copied(string source) =>
        Translate(
                $"services: {{a: {{image: a, volumes: ['./data:/d']}}, b: {{image: b, volumes: ['{source}:/d:ro']}}}}",
                ("data/films/a.mkv", Large)
            )
            .Has($"mount \"{Path.GetFullPath(source, Folder)}\" at \"/d\" read-only");

    [Fact]
    public void The_source_of_a_build_and_a_folder_of_scripts_are_code_also_without_ro() =>
        Ready(
                TranslateWeb(
                    "build: ./web\nvolumes: ['./web:/app', '/app/node_modules', './checks:/checks']",
                    ("web/server.js", "1"),
                    ("checks/redis.sh", "#!/bin/sh")
                )
            )
            .Has("files \"/app\" from \"web\" private", "folder \"/checks\"")
            .Says(MessageKind.Note, "x-crux: mount");

    [Fact]
    public void A_file_can_be_shipped_into_a_shipped_folder() =>
        Ready(
                TranslateWeb(
                    "volumes: ['./b.conf:/etc/app/b.conf', './conf:/etc/app']",
                    ("b.conf", "b"),
                    ("conf/a", "a")
                )
            )
            .Has("files \"/etc/app\" from \"conf\" private", "file \"/etc/app/b.conf\" = \"${secret.shipped.b.conf}\"");

    [Fact]
    public void State_in_a_hidden_folder_of_the_home_becomes_volumes_and_empty_folders()
    {
        const string Project =
            "services: {web: {image: a, volumes: ['~/.meet/web:/config', '~/.meet/web/ca:/ca:ro', '~/Films:/films:ro']}}";

        var translation = With(Project, stored: null)
            .Has("folder \"/ca\"", "mount \"/staff/ann/Films\" at \"/films\" read-only");

        var web = Assert.Single(KhanList.Read(translation.Text).Services);
        Assert.Equal(("meet-web", "/config"), web.Program.AllVolumes.Select(it => (it.Name, it.Path)).Single());
    }

    [Theory]
    [InlineData("~/.meet/web:/d", "mount \"/staff/ann/.meet/web\" at \"/d\"")]
    [InlineData("./site:/d:ro", "mount \"/srv/shop/site\" at \"/d\" read-only")]
    public void A_mount_that_a_service_has_stays_as_it_is(string entry, string line)
    {
        var applied = KhanList.Read($"run shop-web {{\nimage \"a\"\n{line}\n}}");

        With($"services: {{web: {{image: a, volumes: ['{entry}']}}}}", new(applied, [], []), ("site/big.js", Large))
            .Has(line);
    }
}
