using System.Diagnostics;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What a list can say about a container, with a real launcher.</summary>
public sealed class ContainerSettingsTests
{
    public ContainerSettingsTests() =>
        Assert.SkipUnless(IsIsolated && UserBlocks.AreAvailable, "Containers need the machine's root.");

    [Fact]
    public async Task The_list_chooses_the_user_the_directory_the_memory_file_systems_and_the_limits()
    {
        await using var lab = await StartAsync();
        var image = new TestImage(
            Path.Combine(lab.Flock.Folder, "image"),
            """{"User":"ghost","WorkingDir":"/bin"}""",
            [
                ["var/cache/hidden"],
            ]
        );
        UlimitSpec[] limits =
        [
            new()
            {
                Resource = "nofile",
                Soft = 100,
                Hard = 200,
            },
            new()
            {
                Resource = "fsize",
                Soft = 1 << 24,
                Hard = ulong.MaxValue,
            },
        ];
        const string Limits = "ulimit -Sn; ulimit -Hn; ulimit -Hf";
        var settings = new ContainerSpec
        {
            User = "1000:app",
            Directory = "/srv/new",
            SharedMemoryBytes = 2 << 20,
            Tmpfs =
            {
                new TmpfsSpec { Path = "/var/cache", SizeBytes = 1 << 20 },
            },
        };
        var spec = Script("a", $"echo $(id -u):$(id -g) $PWD $({Limits}); sleep 600")
            .In(image)
            .WithVolume(path: "/var/cache/v")
            .With(it => it.Container = settings)
            .With(it => it.Ulimits.Add(limits));
        await lab.Picket.StartAsync(spec, image.Files, Cancel);
        await lab.WhenAsync("a", InstancePhase.Serving);
        Assert.Equal("1000:71 /srv/new 100 200 unlimited\n", await lab.LogAsync("a"));
        Assert.Equal(
            "100 200 unlimited v 1000:71",
            await lab.ShellAsync("a", $"{Limits}; ls /var/cache; stat -c %u:%g /var/cache/v")
        );
        const string Fill = "for d in /var/cache /dev/shm; do cat /dev/zero >$d/f 2>/dev/null; wc -c <$d/f; done";
        Assert.Equal($"{1 << 20} {2 << 20}", await lab.ShellAsync("a", Fill));

        var plain = await lab.RunAsync(
            Once("plain", $"echo $({Limits})").With(it => it.Ulimits.Add(limits)),
            InstancePhase.Exited
        );
        Assert.Equal("100 200 unlimited\n", plain.LastOutput);
        // No kernel allows so many.
        var tooHigh = new UlimitSpec
        {
            Resource = "nofile",
            Soft = 100,
            Hard = int.MaxValue,
        };
        await lab.RefusesAsync("set LimitNOFILE", Sleeper("b").With(it => it.Ulimits.Add(tooHigh)));
        await lab.RefusesAsync(
            "set LimitNOFILE",
            Exec("b", "sh").In(image).With(it => it.Container = settings).With(it => it.Ulimits.Add(tooHigh))
        );
        await lab.RefusesAsync(
            "The 'user' is 'nobody'",
            Exec("b", "sh").In(image).With(it => it.Container = new() { User = "nobody" })
        );
        await lab.RefusesAsync("Only a container", Sleeper("b").With(it => it.Container = settings));
    }

    [Fact]
    public async Task An_init_reaps_orphans_and_the_children_of_a_wrapper_get_their_time_even_from_a_new_launcher()
    {
        await using var lab = await StartAsync();
        const string Server =
            "trap 'echo signalled; until [ -e /crux/work/go ]; do sleep 0.02; done; echo done; exit' TERM; echo up; sleep 600 & wait";
        const string Manager =
            "(sleep 600 & echo $! >/pid); trap 'kill $(cat /pid); while [ -e /proc/$(cat /pid) ]; do sleep 0.02; done; exit 7' TERM";
        var image = new TestImage(
            Path.Combine(lab.Flock.Folder, "image"),
            "{}",
            [
                [$"server = {Server}"],
            ]
        );
        await StartWithInitAsync("wrapper", "sh /server; echo never");
        Assert.Equal(
            "",
            await lab.ShellAsync(
                "wrapper",
                "(sleep 0.05 & echo $! >/pid); while [ -e /proc/$(cat /pid) ]; do sleep 0.02; done"
            )
        );
        await lab.Picket.StopAsync("wrapper", Cancel);
        await UntilAsync(
            async () => (await lab.LogAsync("wrapper")).Contains("signalled", StringComparison.Ordinal),
            "the child's signal"
        );
        await lab.KillLauncherAsync();
        await UntilAsync(
            async () => await Record.ExceptionAsync(() => lab.LogAsync("wrapper")) is null,
            "a new launcher"
        );
        await File.WriteAllTextAsync(Path.Combine(lab.FolderOf("wrapper"), "work", "go"), "", Cancel);
        Assert.EndsWith(
            "done\n",
            (await lab.WhenAsync("wrapper", InstancePhase.Stopped)).LastOutput,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("SIGKILL", (await lab.StopAsync("wrapper")).LastExit, StringComparison.Ordinal);

        await StartWithInitAsync("manager", $"{Manager}; echo up; sleep 600 & wait");
        // A stop also reaches a container that is suspended.
        const int SigStop = 19;
        new Cgroup([.. new InstanceFolder(lab.FolderOf("manager")).ReadState().Cgroups])
            .Members()
            .ForEach(member => Libc.Kill(member, SigStop));
        Assert.Equal("exit code 7", (await lab.StopAsync("manager")).LastExit);
        await StartWithInitAsync("deaf", "trap '' TERM; echo up; sleep 600", stopWithinMs: 100);
        Assert.Contains("SIGKILL", (await lab.StopAsync("deaf")).LastExit, StringComparison.Ordinal);
        // The signal waits for a program that has not started yet.
        await lab.Picket.StartAsync(
            Exec("young", "busybox", "sleep", "600").In(image).With(it => it.Container = new() { Init = true }),
            [],
            Cancel
        );
        Assert.Equal("exit code 143", (await lab.StopAsync("young")).LastExit);

        async Task StartWithInitAsync(string id, string script, int stopWithinMs = 30_000)
        {
            var spec = Script(id, script)
                .In(image)
                .With(it => (it.Container, it.StopWithinMs) = (new() { Init = true, Seccomp = true }, stopWithinMs));
            await lab.Picket.StartAsync(spec, image.Files, Cancel);
            await UntilAsync(async () => await lab.LogAsync(id) == "up\n", "the program");
        }
    }

    [Fact]
    public async Task The_filter_applies_on_request_and_so_does_the_images_check()
    {
        await using var lab = await StartAsync();
        const string Check =
            """{"Healthcheck":{"Test":["CMD-SHELL","cat /ok"],"Interval":100000000,"Timeout":5000000000,"Retries":4}}""";
        var (image, bare) = (
            new TestImage(Path.Combine(lab.Flock.Folder, "image"), Check, []),
            new TestImage(Path.Combine(lab.Flock.Folder, "bare"), "{}", [])
        );
        const string Probe = "grep Seccomp: /proc/self/status | cut -f2; unshare -U true";
        var settings = new ContainerSpec { Seccomp = true, ImageCheck = ImageCheckUse.IfAny };
        await lab.Picket.StartAsync(
            Script("a", $"{Probe}; sleep 600").In(image).With(it => it.Container = settings),
            image.Files,
            Cancel
        );
        await lab.WhenAsync("a", status =>
            status.Reason.StartsWith("check image (its HEALTHCHECK): exit code 1: cat", StringComparison.Ordinal)
        );
        await lab.ShellAsync("a", "touch /ok");
        await lab.WhenAsync("a", InstancePhase.Serving);
        Assert.Matches("^2\\s.*Operation not permitted", await lab.LogAsync("a"));
        Assert.Matches("^2\\s*unshare.*Operation not permitted", await lab.ShellAsync("a", Probe));
        await lab.ShellAsync("a", "rm /ok");
        await lab.WhenAsync("a", InstancePhase.Unhealthy);
        Assert.True(lab.Picket.Board.Current[0].View.Spec.Check is { PeriodMs: 100, TimeoutMs: 5_000, MaxFailures: 4 });

        await lab.RunAsync(Script("released", "sleep 600").In(image));
        Assert.Equal("0", await lab.ShellAsync("released", Probe));
        var demanding = Exec("b", "sh")
            .In(bare)
            .With(it => it.Container = new() { ImageCheck = ImageCheckUse.Required });
        await lab.RefusesAsync("has no HEALTHCHECK", demanding, bare.Files);
    }

    [Fact]
    public async Task Mounts_devices_and_capabilities_stay_within_what_the_node_consents_to()
    {
        await using var lab = new PicketLab();
        var (root, devices) = (
            Directory.CreateDirectory(lab.Flock.Folder),
            Directory.CreateDirectory($"/dev/shm/crux-{Guid.NewGuid():N}").FullName
        );
        var (films, scratch) = (root.CreateSubdirectory("films").FullName, root.CreateSubdirectory("scratch").FullName);
        try
        {
            await RunAsync(
                $"""
                cd {root}; mkdir secret films/new; echo film >films/new/a; chown 1000 films/new/a scratch; chmod 600 films/new/a
                ln -s ../secret films/out; ln -s {root}/secret films/absolute; ln -s new films/latest; ln -s secret linked
                mkdir {devices}/sub; mknod -m 600 {devices}/sub/zero c 1 5; ln -s /dev/full {devices}/link
                echo 'mount "{films}" read-only\nmount "{scratch}"\nmount "{root}/linked"\ndevice "{devices}"\ncapability SYS_ADMIN' >consent
                """
            );
            lab.Consent = Path.Combine(root.FullName, "consent");
            await lab.Flock.StartNodeAsync(1);
            var image = new TestImage(Path.Combine(root.FullName, "image"), "{}", []);
            var settings = new ContainerSpec
            {
                User = "1000",
                Seccomp = true,
                Mounts =
                {
                    Share($"{films}/latest", "/films", true),
                    Share($"{films}/new/a", "/etc/a", true),
                    Share(scratch, "/scratch", false),
                },
                Devices = { Share(devices, "/dev/all", false), Share($"{devices}/sub/zero", "/dev/one", false) },
                Capabilities = { "SYS_ADMIN" },
            };
            await lab.Picket.StartAsync(Sleeping("a", settings), image.Files, Cancel);
            await lab.WhenAsync("a", InstancePhase.Serving);
            Assert.Equal("film film", await lab.ShellAsync("a", "cat /films/a /etc/a; touch /scratch/b"));
            Assert.Equal(1000u, Libc.OwnerOf($"{scratch}/b"));
            Assert.Equal(
                "sub 3 3",
                await lab.ShellAsync("a", "ls /dev/all; head -c3 /dev/all/sub/zero | wc -c; head -c3 /dev/one | wc -c")
            );
            // It may mount, and still can't make a read-only mount writable.
            const string Remount =
                "mount -t tmpfs x /scratch && echo mounted; mount -o remount,bind,rw /films 2>/dev/null; echo x >/films/a";
            Assert.Matches("^mounted.*Read-only file system", await lab.ShellAsync("a", Remount));
            Assert.Contains($"consent device \"{devices}\"", lab.Picket.ContainerAttributes);

            await RefusesAsync($"does not consent to 'mount \"{films}\"'", films, isReadOnly: false);
            await RefusesAsync("does not consent", $"{films}2");
            await RefusesAsync("none may contain '..'", $"{films}/../secret");
            await RefusesAsync($"leaves {films}", $"{films}/out");
            await RefusesAsync($"leaves {films}", $"{films}/absolute");
            await RefusesAsync("leads through a symbolic link", $"{root}/linked");
            await RefusesAsync("No such file", $"{films}/none");
            await lab.RefusesAsync(
                $"leaves {devices}",
                Sleeping("b", new() { Devices = { Share($"{devices}/link", "/dev/x", false) } })
            );
            await lab.RefusesAsync(
                "does not consent to 'capability NET_ADMIN'",
                Sleeping("b", new() { Capabilities = { "NET_ADMIN" } })
            );
            Libc.GiveTo(lab.Consent, 65_534, 0);
            await RefusesAsync("Another user can change", scratch);
            await UntilAsync(
                () => lab.Picket.Warnings.Any(it => it.Contains("consent file", StringComparison.Ordinal)),
                "the warning"
            );
            // That one comes from the lack of a firewall, and not from the file.
            var attributes = lab.Picket.ContainerAttributes.Except(["consent publish all"]);
            Assert.DoesNotContain(attributes, it => it.StartsWith("consent", StringComparison.Ordinal));

            InstanceSpec Sleeping(string id, ContainerSpec container) =>
                Script(id, "sleep 600").In(image).With(it => it.Container = container);

            Task RefusesAsync(string reason, string source, bool isReadOnly = true) =>
                lab.RefusesAsync(reason, Sleeping("b", new() { Mounts = { Share(source, "/x", isReadOnly) } }));
        }
        finally
        {
            Directory.Delete(devices, recursive: true);
        }
    }

    private static MountSpec Share(string source, string target, bool isReadOnly) =>
        new()
        {
            Source = source,
            Target = target,
            ReadOnly = isReadOnly,
        };

    private static async Task RunAsync(string script)
    {
        using var shell = Process.Start("sh", ["-ec", script]);
        await shell.WaitForExitAsync(Cancel);
        Assert.Equal(0, shell.ExitCode);
    }
}
