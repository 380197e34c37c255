using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

public sealed class SourceToServingTests
{
    [Fact]
    [Trait("Length", "Long")]
    public async Task Galumph_goes_from_source_to_serving_by_its_Begatfile()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        await flock.CruxAsync("publish", Programs.Galumph("2_3"), "--as", "galumph2_3");
        await flock.CruxAsync("apply", Path.Combine(Programs.Root, "samples/Galumph/galumph.khan"), "--wait");
        var checkout = Directory.CreateDirectory(flock.Flock.Lab.Directory.In("checkout")).FullName;
        foreach (var path in Directory.GetFileSystemEntries(Programs.Root).Where(path => File.Exists(path) || Path.GetFileName(path) is "src" or "samples"))
            File.CreateSymbolicLink(Path.Combine(checkout, Path.GetFileName(path)), path);

        Assert.Contains("1 built, 0 fetched, 0 current. Published galumph2_4.", await flock.CruxAsync("begat", "-C", checkout, "-f", "samples/Galumph/Begatfile"));
        Assert.Contains("3 of 3 serve galumph2_4", await flock.CruxAsync("update", "status", "galumph2", "--wait"));
    }
}
