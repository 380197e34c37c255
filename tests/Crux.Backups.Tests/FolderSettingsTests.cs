using Crux.Backups.Rules;

namespace Crux.Backups.Tests;

public sealed class FolderSettingsTests
{
    private const string Nightly = "snapshot every \"0 3 * * *\" keep 14";

    [Theory]
    [InlineData("", "", "", false, 0)]
    [InlineData("", "snapshot never", "", false, 0)]
    [InlineData("", "snapshot never", "snapshot never", true, 0)]
    [InlineData("", Nightly, "snapshot never", false, 14)]
    [InlineData(Nightly, "snapshot never", "snapshot never", false, 14)]
    [InlineData("snapshot never", "", "", true, 0)]
    [InlineData("snapshot every \"0 4 * * *\" keep 3", Nightly, "", false, 14)]
    public void A_shared_volume_is_saved_unless_its_statement_or_every_writer_says_never(
        string volume,
        string app,
        string worker,
        bool isUnwanted,
        int keep
    )
    {
        var catalog = MountRuleTests.CatalogOf(
            $$"""
            volume up { {{volume}} }
            run app1 { mount up
              {{app}} }
            run worker1 { mount up
              {{worker}} }
            run nginx1 { mount up read-only }
            """
        );

        var settings = new FolderSettings(catalog, "shop.0").Merged!;

        Assert.Equal((isUnwanted, keep, keep > 0), (settings.IsUnwanted, settings.Keep, settings.Schedule is not null));
    }

    [Fact]
    public void A_database_has_its_two_volumes_in_one_snapshot_and_runs_its_command_before_it()
    {
        var catalog = MountRuleTests.CatalogOf(
            """
            volume data
            volume wal
            volume cache { snapshot never }
            run db1 { mount data
              mount wal
              mount cache
              before snapshot "./dump.sh" }
            """
        );

        Assert.Equal(
            ["db1.0.data", "db1.0.wal", "shop.0.cache"],
            catalog.StorageOf("shop").Uses.Select(use => $"{use.Id}")
        );
        Assert.Equal("db1", Assert.Single(new FolderSettings(catalog, "db1.0").Commands).Service);
        Assert.True(new FolderSettings(catalog, "shop.0").Merged!.IsUnwanted);
    }
}
