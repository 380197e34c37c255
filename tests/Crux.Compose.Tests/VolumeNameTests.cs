using Crux.Khan;

namespace Crux.Compose.Tests;

/// <summary>A volume's <c>name</c> decides which data it has.</summary>
public sealed class VolumeNameTests
{
    private static readonly StoredData Empty = new(null, [], []);

    private static readonly StoredData Released = new(
        KhanList.Read("volume pg\nrun shop-db { mount pg at \"/d\" }"),
        [],
        []
    );

    [Theory]
    [InlineData("pg", "pg_prod", "pg_prod")]
    [InlineData("pg", "shop_pg", "pg")]
    [InlineData("renamed", "shop_pg", "pg")]
    public void A_new_volume_is_called_by_its_name(string key, string name, string volume) =>
        Assert.Equal(volume, VolumeOf(Translate(key, name, Empty)));

    [Fact]
    public void A_deployed_volume_stays_until_its_name_changes_and_that_name_leads_back_to_it()
    {
        var adopted = Translate("pg", "pg_prod", Released);
        Assert.Equal("pg", VolumeOf(adopted));
        Assert.Equal("pg", VolumeOf(Translate("other", "pg_prod", After(adopted, "pg"))));

        var rehearsal = Translate("pg", "pg_scratch", After(adopted, "pg"));
        Assert.Equal("pg_scratch", VolumeOf(rehearsal));
        Assert.Equal("pg", VolumeOf(Translate("pg", "pg_prod", After(rehearsal, "pg", "pg_scratch"))));
        Assert.NotEqual("pg", VolumeOf(Translate("pg", "pg", After(adopted, "pg"))));
        Translate("pg", "", After(adopted, "pg")).Says(MessageKind.Error, "has the data of pg_prod");
    }

    [Fact]
    public void A_name_that_is_added_to_a_volume_makes_it_another() =>
        Assert.Equal("pg_scratch", VolumeOf(Translate("pg", "pg_scratch", After(Translate("pg", "", Empty), "pg"))));

    [Fact]
    public void The_volume_of_a_deleted_project_is_neither_taken_nor_left_on_a_guess()
    {
        var deleted = Empty with { NamedVolumes = ["pg"] };

        Translate("pg", "pg_prod", deleted).Says(MessageKind.Error, "can't tell whether");
        Assert.Equal("pg_prod", VolumeOf(Translate("pg", "pg_prod", deleted with { MaySwitch = true })));
    }

    [Fact]
    public void Two_keys_with_one_name_are_one_volume() =>
        Assert.Equal(
            "files",
            VolumeOf(
                MemoryFiles.Translate(
                    """
                    services: {a: {image: a, volumes: ['one:/d']}, b: {image: a, volumes: ['two:/d']}}
                    volumes: {one: {name: files}, two: {name: files}}
                    """
                )
            )
        );

    private static string VolumeOf(Translation translation) =>
        Assert.Single(KhanList.Read(translation.Has().Text).Volumes).Name;

    private static StoredData After(Translation applied, params string[] volumes) =>
        new(KhanList.Read(applied.Text), [], []) { Record = ProjectRecord.Find(applied.Text), NamedVolumes = volumes };

    private static Translation Translate(string key, string name, StoredData stored)
    {
        var files = new MemoryFiles(
            $"services: {{db: {{image: a, volumes: ['{key}:/d']}}}}\nvolumes: {{{key}: {{name: '{name}'}}}}"
        );
        var options = new ComposeOptions([$"{MemoryFiles.Folder}/compose.yaml"]) { Stored = stored };
        return Translation.Of(ComposeProject.Load(options, files), files);
    }
}
