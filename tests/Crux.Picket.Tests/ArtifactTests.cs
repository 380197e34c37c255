using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Published programs: archives, .NET programs and plugins.</summary>
public sealed class ArtifactTests
{
    [Fact]
    public async Task Bytes_that_do_not_match_their_checksum_never_run()
    {
        await using var lab = await StartAsync();
        var good = lab.Pack(
            ("a=b", "#!/bin/sh\necho good; cat data\n"u8.ToArray()),
            ("data", "beside it\n"u8.ToArray())
        );
        var bad = lab.Pack(("a=b", "#!/bin/sh\necho bad\n"u8.ToArray()));
        var spec = Exec("a", "a=b").With(it => (it.Artifact, it.Restart) = (ChecksumOf(good), RestartPolicy.Never));
        var refused = await Assert.ThrowsAsync<InstanceRefusedException>(() =>
            lab.Picket.StartAsync(spec, [bad], Cancel)
        );
        Assert.Contains($"has the checksum {ChecksumOf(bad)}", refused.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(lab.LauncherFolder, "artifacts")));
        Assert.Equal("good\nbeside it\n", (await lab.RunAsync(spec, InstancePhase.Exited, good)).LastOutput);
    }

    [Fact]
    public async Task Many_unpack_and_start_cycles_at_once_all_succeed()
    {
        await using var lab = await StartAsync();
        var program = await File.ReadAllBytesAsync("/bin/sh", Cancel);
        var ended = await Task.WhenAll(
            Enumerable
                .Range(0, 24)
                .Select(async i =>
                {
                    var archive = lab.Pack(("sh", program), ($"file{i}", []));
                    await lab.Picket.StartAsync(
                        Exec($"a{i}", "sh", "-c", "true")
                            .With(it => (it.Artifact, it.Restart) = (ChecksumOf(archive), RestartPolicy.Never)),
                        [archive],
                        Cancel
                    );
                    return await lab.WhenAsync($"a{i}", status => status.LastExit.Length > 0);
                })
        );
        Assert.All(ended, status => Assert.Equal(("exit code 0", ""), (status.LastExit, status.LastOutput)));
    }

    [Fact]
    public void Only_artifacts_that_are_long_unused_are_removed()
    {
        var root = Directory.CreateTempSubdirectory("crux-");
        string[] names = ["old", "old-but-running", "recent", "interrupted.partial"];
        foreach (var name in names)
            root.CreateSubdirectory(name).LastWriteTimeUtc =
                DateTime.UtcNow
                - (name.StartsWith("old", StringComparison.Ordinal) ? 2 * ArtifactStore.KeepUnused : TimeSpan.Zero);
        new ArtifactStore(root.FullName).Sweep(new HashSet<string> { Path.Combine(root.FullName, "old-but-running") });
        var left = root.GetDirectories().Select(it => it.Name).Order(StringComparer.Ordinal).ToList();
        root.Delete(recursive: true);
        Assert.Equal(["old-but-running", "recent"], left);
    }

    [Fact]
    public async Task A_dotnet_program_registers_itself_once_and_again_after_the_node_restarts()
    {
        await using var lab = await StartAsync();
        var tests = new DirectoryInfo(AppContext.BaseDirectory);
        var build = Path.GetFullPath(
            $"../../../../../samples/Galumph/Galumph.Server2_3/bin/{tests.Parent!.Name}/{tests.Name}",
            tests.FullName
        );
        var spec = Exec("a", "Galumph.Server2_3.dll")
            .With(it => (it.Instance, it.SelfRegistering) = ("galumph2_3", true));
        var before = await lab.RunAsync(spec, archive: lab.PackFiles(Directory.GetFiles(build)));
        var entry = Assert.Single(await lab.EntriesAsync());
        Assert.Equal((false, spec.Artifact), (entry.KeyHash.IsNone, entry.Artifact));

        await lab.Flock.CrashAsync(1);
        await lab.Flock.StartNodeAsync(1);
        Assert.Equal(before.Pid, (await lab.WhenAsync("a", InstancePhase.Serving)).Pid);
    }

    [Fact]
    public async Task A_plugin_runs_in_its_own_process_and_replaces_the_entry_that_picket_made()
    {
        await using var lab = await StartAsync();
        var archive = lab.PackFiles(typeof(GalumphPlugin.Plugin).Assembly.Location);
        var status = await lab.RunAsync(
            Exec("a", "Galumph.Plugin.dll")
                .With(it => (it.Instance, it.Function) = ("galumph2_5", "GalumphPlugin.Plugin.RunAsync")),
            archive: archive
        );
        Assert.Contains(
            "\0plugin-host\0",
            await File.ReadAllTextAsync($"/proc/{status.Pid}/cmdline", Cancel),
            StringComparison.Ordinal
        );
        await UntilAsync(
            async () => await lab.EntriesAsync() is [{ KeyHash.IsNone: false }],
            "the plugin's own entry alone"
        );
        await lab.Picket.StopAsync("a", Cancel);
        Assert.Equal("exit code 0", (await lab.WhenAsync("a", InstancePhase.Stopped)).LastExit);

        var wrong = await lab.RunAsync(
            Exec("b", "Galumph.Plugin.dll")
                .With(it => (it.Function, it.Restart) = ("No.Such.Method", RestartPolicy.Never)),
            InstancePhase.Failed,
            archive
        );
        Assert.Contains("has no static method No.Such.Method", wrong.LastOutput, StringComparison.Ordinal);
    }
}
