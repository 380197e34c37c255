using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Picket.Discovery;
using Crux.Picket.Hosting;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Volumes, rendered files, jobs and commands of plain processes.</summary>
public sealed class ResourceTests
{
    [Fact]
    public async Task A_volume_and_a_jobs_result_outlive_a_power_loss_and_a_secret_does_not()
    {
        await using var lab = await StartAsync();
        await lab.RefusesAsync("No such program", Exec("none", "/no/such").WithVolume("empty"));
        await lab.RunAsync(
            Once("a", "echo one >{{volume.data}}/file").WithVolume().WithFile("key", "hunter2"),
            InstancePhase.Exited
        );
        await lab.RefusesAsync("a still uses the volumes of job1.0", Sleeper("b").WithVolume());
        await Assert.ThrowsAsync<InstanceRefusedException>(() => lab.Picket.RemoveVolumeAsync("job1.0.data", Cancel));
        var job = Script("job", "echo ran; exit 1").With(it => (it.Job, it.Retries) = (true, 1));
        await lab.RunAsync(job, InstancePhase.Failed);
        Assert.True(await lab.StoresAsync("hunter2"));

        await lab.Flock.CrashAsync(1);
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        await lab.Flock.StartNodeAsync(1);
        await lab.RunAsync(job, InstancePhase.Failed);
        Assert.Equal("ran\nran\n", await lab.LogAsync("job"));
        Assert.False(await lab.StoresAsync("hunter2"));
        var next = Once("b", "cd {{volume.data}}; echo two >>file; cat file")
            .WithVolume()
            .With(it => it.Instance = "job1_1");
        Assert.Equal("one\ntwo\n", (await lab.RunAsync(next, InstancePhase.Exited)).LastOutput);

        await lab.StopAsync("b");
        var volume = Assert.Single(lab.Picket.Volumes);
        await lab.Picket.RemoveVolumeAsync(volume.Id, Cancel);
        Assert.Empty(lab.Picket.Volumes);
        Assert.False(Directory.Exists(volume.Path));
        await lab.RefusesAsync("is missing", next);

        // A volume that vanishes while the launcher runs is not replaced by an empty one.
        await lab.RunAsync(Sleeper("c").WithVolume());
        await lab.StopAsync("c");
        Directory.Delete(volume.Path);
        await lab.RefusesAsync("is missing", Sleeper("d").WithVolume());
        await lab.Picket.RemoveVolumeAsync(volume.Id, Cancel);
        Assert.Empty(lab.Picket.Volumes);
        await lab.RunAsync(Sleeper("d").WithVolume());
    }

    [Fact]
    public async Task Files_lie_among_the_artifacts_a_change_makes_the_instance_stale_and_a_stop_removes_its_secrets()
    {
        await using var lab = await StartAsync();
        var spec = Sleeper("a")
            .WithFile("etc/own", "{{node.name}} hunter2")
            .WithVariable("KEY", "hunter2")
            .With(it => it.Secrets.Add(new SecretUse { Name = "key" }));
        await lab.RunAsync(
            spec,
            archive: lab.Pack(("etc/published", "p"u8.ToArray()), ("etc/own", "replaced"u8.ToArray()))
        );
        Assert.Equal("n1 hunter2p", await lab.ShellAsync("a", "cat etc/*"));
        Assert.Equal($"{40 << 16}", await lab.ShellAsync("a", "wc -c", [.. Enumerable.Repeat(new byte[1 << 16], 40)]));
        Assert.Equal(1 << 20, (await lab.ShellAsync("a", "head -c 1M /dev/zero")).Length);
        Assert.DoesNotContain("hunter2", string.Concat(lab.Picket.Board.Current), StringComparison.Ordinal);

        await lab.Picket.RenderAsync(spec.With(it => it.FilesDigest = "same"), Cancel);
        Assert.False((await lab.WhenAsync("a", status => status.FilesDigest == "same")).Stale);
        Assert.Equal("", await lab.ShellAsync("a", "chmod u+w etc/own && truncate -s 3G etc/own"));
        await lab.Picket.RenderAsync(spec.With(it => it.Files[0].Content = Text("hunter2 again")), Cancel);
        await lab.WhenAsync("a", status => status.Stale);
        await lab.StopAsync("a");
        Assert.False(await lab.StoresAsync("hunter2"));
    }

    [Fact]
    public void No_path_of_a_file_or_a_volume_leads_outside()
    {
        InstanceSpec[] specs =
        [
            Sleeper("a").WithFile("../x", ""),
            Sleeper("a").WithFile("/etc/x", ""),
            Sleeper("a").WithFile("", ""),
            Sleeper("a").WithFile("x", "{{secret.key}}"),
            Sleeper("a").WithVolume("../x"),
            Sleeper("a").WithVolume("1.x"),
            Sleeper("a").WithVolume(path: "/usr"),
            Sleeper("a").WithVolume().WithVolume(),
            Sleeper("a").WithFile("/a/../../x", "").With(it => (it.Image, it.Artifact) = (true, $"sha256:{0:x64}")),
        ];
        Assert.All(specs, spec => Assert.NotNull(SpecRules.FindProblem(spec)));
    }

    [Fact]
    public void A_line_is_written_for_each_address_and_values_stay_text()
    {
        var renderer = new FileRenderer(
            new Dictionary<string, string> { ["dir"] = "${all.web1}" },
            new Dictionary<string, string> { ["web1"] = "10.0.0.1:80,[fd00::2]:81" }
        );
        Assert.Equal(
            "${all.web1}\n server 10.0.0.1:80;\n server [fd00::2]:81;\n10.0.0.1:80,[fd00::2]:81\n10.0.0.1 80\nfd00::2 81\n",
            renderer.Render(
                Text(
                    "{{dir}}\n server {{each.web1}};\nno {{each.db1}}\n{{all.web1}}\n{{each.web1.host}} {{each.web1.port}}"
                )
            )
        );
    }

    [Fact]
    public void Only_addresses_that_have_settled_replace_an_instance()
    {
        var (times, replaced, signalled) = (
            new RenderTimes(Instant.Zero),
            Sleeper("a"),
            Sleeper("b").With(it => it.ChangeSignal = 1)
        );
        Assert.Equal([false, true], [IsDue(signalled, "x", 1), IsDue(signalled, "y", 6)]);
        Assert.Equal(
            [false, false, false, true],
            [IsDue(replaced, "x", 20), IsDue(replaced, "y", 29), IsDue(replaced, "y", 38), IsDue(replaced, "y", 39)]
        );

        bool IsDue(InstanceSpec spec, string addresses, int second) =>
            times.IsDue(spec, addresses, Instant.Zero + TimeSpan.FromSeconds(second));
    }
}
