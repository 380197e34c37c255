using Crux.Backups.Rules;
using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Google.Protobuf;

namespace Crux.Backups.Tests;

public sealed class MountRuleTests
{
    private const string FlockId = "tests/lab";

    [Theory]
    [InlineData("mount \"/srv/pg\" snapshot", "/srv/pg", "")]
    [InlineData("mount \"/srv/pg\"", "", "/srv/pg")]
    [InlineData("mount \"/srv/pg\" snapshot never", "", "")]
    [InlineData("mount \"/srv/pg\" read-only", "", "")]
    [InlineData("mount \"/srv/pg\" shared", "", "/srv/pg")]
    [InlineData("mount \"/srv/pg\"\nsnapshot never", "", "")]
    [InlineData("mount \"/srv/pg\"\nsnapshot every \"0 3 * * *\" keep 2", "/srv/pg", "")]
    [InlineData("mount \"/srv/films\"\nmount up\nsnapshot every \"0 3 * * *\" keep 2", "", "/srv/films")]
    [InlineData("mount \"/srv/films\"\nvolume data\nsnapshot every \"0 3 * * *\" keep 2", "", "/srv/films")]
    public void A_writable_mount_is_saved_or_listed_as_unprotected_unless_it_needs_no_backup(
        string lines,
        string saved,
        string unprotected
    )
    {
        var catalog = CatalogOf($"volume up\nrun db1 {{\n{lines}\n}}");

        Assert.Equal(saved, string.Join(' ', MountRules.SavedOf(catalog, "db1.0").Values));
        Assert.Equal(unprotected, string.Join(' ', MountRules.ListUnprotected(catalog).Select(mount => mount.Path)));
    }

    [Fact]
    public void The_mount_of_a_sidecar_is_in_the_snapshots_of_its_main_service()
    {
        var catalog = CatalogOf("run db1 { env A = 1 }\nrun wal1 beside db1 { mount \"/srv/wal\" snapshot }");

        Assert.Equal(["/srv/wal"], MountRules.SavedOf(catalog, "db1.0").Values);
    }

    [Theory]
    [InlineData("/old/pg", "/old/pg")]
    [InlineData("/new/pg /new/logs", "/new/pg")]
    [InlineData("/a/pg /b/pg", "")]
    [InlineData("/new/logs", "")]
    public void A_saved_mount_goes_to_its_path_or_to_the_only_one_with_the_same_last_part(string paths, string chosen)
    {
        var lines = paths.Split(' ').Select(path => $"mount \"{path}\" snapshot\n");
        var catalog = CatalogOf($"run db1 {{\n{string.Concat(lines)}}}");
        var saved = new MountLine("/old/pg", "", IsReadOnly: false).Name;

        var matched = MountRules.Match(catalog, "db1.0", [saved, "data"]);

        Assert.Equal(chosen, string.Join(' ', matched.Values.Select(mount => mount.Source)));
    }

    internal static Catalog CatalogOf(string text)
    {
        var list = KhanList.Read(text);
        Assert.Empty(list.Errors);
        var artifacts = list.Services.Select(service => new ListArtifact
        {
            Instance = $"{service.Name}_0",
            Checksum = $"sha256:{1:x64}",
            Exec = ListFormat.ImageExec,
            Arch = "x64",
        });
        var body = new ListBody
        {
            Version = ListFormat.Version,
            Name = "shop",
            Source = text,
            Artifacts = { artifacts },
        };
        using var key = OperatorKey.Create();
        var signed = SignedDocument.Sign(key.Signer, ListFormat.Kind, FlockId, body.ToByteArray());
        var intent = IntentSnapshot.Of(new InfoListing([new InfoEntry(IntentKeys.Lists + "shop", signed, 1)], 1));
        var catalog = new Catalog(intent, new Signatures(FlockId, _ => OperatorRole.Root));
        // As proctor does before any instance starts.
        var volumes = new InfoWrite(IntentKeys.ListVolumes + "shop", catalog.StorageOf("shop").Record.ToByteArray());
        return catalog.After(new InfoBatch(Revision: 2, Writes: [volumes]), out _);
    }
}
