namespace Crux.Khan.Tests;

public sealed class NamedVolumeTests
{
    private const string List = """
        run app1 x3 after collect1 {
          mount uploads at "/srv/media" shared from image
          mount static at "/srv/static" read-only
          mount "/srv/films" at "/films" shared
        }
        volume uploads
        volume static of web1 {
          snapshot never
        }
        once collect1 {
          mount static
          args "${volume.static}"
        }
        """;

    [Fact]
    public void A_mount_with_a_name_is_a_volume_of_the_list_wherever_that_is_declared()
    {
        var list = KhanList.Read(List);
        var app = list.Services[0].Program;

        Assert.Empty(list.Errors);
        Assert.Equal(
            [("uploads", "/srv/media", false, true), ("static", "/srv/static", true, false)],
            app.NamedVolumes.Select(it => (it.Name, it.Path, it.IsReadOnly, it.IsShared))
        );
        Assert.Equal(
            ("web1", true),
            (app.NamedVolumes[1].Volume.Origin, app.NamedVolumes[1].Volume.Snapshots.IsUnwanted)
        );
        Assert.Equal(["uploads"], app.Container.FilledVolumes);
        Assert.Equal("/srv/films", Assert.Single(app.Container.Mounts).Source);
    }

    [Theory]
    [InlineData("volume uploads\nrun a1 { mount upload }", "Did you mean 'uploads'?")]
    [InlineData("run a1 { mount data }", "Add a line outside all blocks: volume data")]
    [InlineData("volume data\nvolume data", "Line 1 already declares")]
    [InlineData("volume data at \"/d\"", "mount data at")]
    [InlineData("volume data\nrun a1 on all { mount data }", "is on one node")]
    [InlineData("volume data\nrun a1 { mount data\n volume data }", "conflicts with an earlier")]
    [InlineData("volume data\nrun a1 { mount data at \"/d\"\n tmpfs \"/d\" }", "is at")]
    [InlineData("volume data\nrun a1 { mount data snapshot }", "Expected 'at', 'read-only', 'shared'")]
    [InlineData("volume data\nrun a1 { mount data shared at \"/d\" }", "The path comes right after the name")]
    [InlineData("volume data { before snapshot \"./dump\" }", "runs inside an instance")]
    [InlineData("volume data {\n snapshot never\nrun a1", "not closed")]
    public void A_mistake_is_named_with_what_to_write(string text, string part)
    {
        var error = KhanList.Read(text).Errors[0];

        Assert.Contains(part, $"{error.Message} {error.Suggestion}");
    }

    [Fact]
    public void A_damaged_list_gives_errors_or_mounts_only_declared_volumes()
    {
        string[] pieces = ["volume ", "mount ", " of ", "{", "}", "\n", " shared", " at ", "\"", "static", ""];
        var random = new Random(119);
        var valid = 0;
        for (var run = 0; run < 3_000; run++)
        {
            var at = random.Next(List.Length);
            var text = List.Remove(at, Math.Min(random.Next(8), List.Length - at))
                .Insert(at, pieces[random.Next(pieces.Length)]);
            var list = KhanList.Read(text);
            if (list.Errors.Count > 0)
                continue;
            valid++;
            Assert.All(list.Services.SelectMany(it => it.Program.NamedVolumes), mount =>
                Assert.Contains(mount.Volume, list.Volumes)
            );
            Assert.Empty(KhanList.Read(KhanFormatter.Format(text)).Errors);
        }
        Assert.InRange(valid, 100, 2_900);
    }
}
