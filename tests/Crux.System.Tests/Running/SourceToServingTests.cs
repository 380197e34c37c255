using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

public sealed class SourceToServingTests
{
    [Fact]
    public async Task Remote_recipes_run_in_jobs_that_are_deleted_afterwards()
    {
        await using var flock = await RunningFlock.CreateAsync(2);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        var project = Directory.CreateDirectory(flock.Flock.Lab.Directory.In("project")).FullName;
        var text = string.Concat(Enumerable.Range(0, 300_000));
        File.WriteAllText(Path.Combine(project, "it's $a.txt"), text);
        File.WriteAllText(
            Path.Combine(project, "Begatfile"),
            """
            build "it's $b.txt" from "it's $a.txt" {
              tool "cat"
              env END = "a 'b'"
              run "(cat ${in}; echo \"$END\") > ${out}"
            }
            build "out/" from "it's $b.txt" { run "cp ${in} out/copy; chmod +x out/copy; echo done" }
            build "where" { run "pwd > where" }
            build "bad" { run "touch bad; echo broken; exit 3" }
            """
        );

        Assert.Contains("done\n2 built", await flock.CruxAsync("begat", "-C", project, "--remote", "out"));
        Assert.Equal(text + "a 'b'\n", File.ReadAllText(Path.Combine(project, "out/copy")));
        Assert.True(File.GetUnixFileMode(Path.Combine(project, "out/copy")).HasFlag(UnixFileMode.UserExecute));

        var failure = await flock.CruxAsync(
            1,
            "begat",
            "-C",
            project,
            "--remote",
            "--no-sandbox",
            "-j",
            "2",
            "where",
            "bad"
        );
        Assert.Matches("exited with 3\nOn .*:\nbroken", failure);
        Assert.False(File.Exists(Path.Combine(project, "bad")));
        Assert.Matches("/begat[a-z]{8}.*/step/work", File.ReadAllText(Path.Combine(project, "where")));
        Assert.DoesNotContain("begat", await flock.CruxAsync("lists"));
    }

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
        foreach (
            var path in Directory
                .GetFileSystemEntries(Programs.Root)
                .Where(path => File.Exists(path) || Path.GetFileName(path) is "src" or "samples")
        )
            File.CreateSymbolicLink(Path.Combine(checkout, Path.GetFileName(path)), path);

        Assert.Contains(
            "1 built, 0 fetched, 0 current. Published galumph2_4.",
            await flock.CruxAsync("begat", "-C", checkout, "-f", "samples/Galumph/Begatfile")
        );
        Assert.Contains("3 of 3 serve galumph2_4", await flock.CruxAsync("update", "status", "galumph2", "--wait"));
    }
}
