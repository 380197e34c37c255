using System.Text.RegularExpressions;

namespace Crux.System.Tests.Running;

/// <summary>Two real daemons, of which one has a disk of 8 MiB for its instances.</summary>
public sealed class FullDiskTests
{
    [Fact]
    public async Task A_full_disk_is_named_with_what_fills_it_gets_no_instance_and_is_freed()
    {
        await using var flock = await RunningFlock.CreateAsync(2);
        var (roomy, small) = (flock.Nodes[0], flock.Nodes[1]);
        var folder = Path.Combine(small.StateDirectory, "launcher");
        var shell = new OperatorShell(flock, small, "/");
        flock.Nodes.ToList().ForEach(RunningFlock.Start);
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, TestContext.Current.CancellationToken);
        await shell.RunAsync($"mkdir {folder}; mount -t tmpfs -o size=8m,mode=711 small {folder}");
        flock.Asked = small;
        await shell.RunAsync($"head -c 8M /dev/zero >{folder}/foreign");
        var warning = $"The disk of {small.Name} is";
        await flock.UntilAsync(["status", "--json"], output =>
            output.Contains($"{warning} 100% full. The space is used by other programs (8.0 MiB).")
        );
        await shell.RunAsync($"rm {folder}/foreign");
        await flock.UntilAsync(["status", "--json"], output => !output.Contains(warning));

        await flock.CruxAsync("flock", "seal", "--expect", "2");
        await flock.UntilAsync(["lists"], _ => true);
        var hog = $$"""
            run hog1 x1 where name == "{{small.Name}}" {
              exec "/bin/sh" "-c" "echo started; cat /dev/zero >blob; exec sleep 600"
            }
            """;
        await flock.CruxAsync("apply", flock.Write("hog.khan", hog));
        await flock.UntilAsync(["status", "--json"], output =>
            output.Contains("so it gets no new instance. The space is used by hog1.0 (8.0 MiB).")
        );
        Assert.Equal(1, Regex.Count(await flock.CruxAsync("status"), warning));

        flock.Asked = roomy;
        Assert.Contains($"{warning} 100% full. The space is used by hog1.0", await flock.CruxAsync("top", "--nodes"));
        Assert.Matches(@"hog1\.0 +8\.0 MiB", await flock.CruxAsync("node", "disk", small.Name));
        await flock.CruxAsync("apply", flock.Write("web.khan", "run web1 x2 { exec \"/bin/sleep\" \"600\" }"));
        Assert.Equal(2, (await flock.WhenServingAsync(3)).Count(instance => instance.Node == roomy.Name));

        await flock.CruxAsync("delete", "hog", "--wait");
        await flock.UntilAsync(["status", "--json"], output => !output.Contains(warning));
        var pruned = await flock.JsonAsync("node", "disk", small.Name, "--prune");
        Assert.True(pruned.GetProperty("freedBytes").GetInt64() > 0);
        Assert.DoesNotContain(pruned.GetProperty("users").EnumerateArray(), user =>
            user.GetProperty("kind").GetString() == "ended"
        );
        Assert.Matches(@"web1\.1 ", await flock.CruxAsync("node", "disk"));
    }
}
