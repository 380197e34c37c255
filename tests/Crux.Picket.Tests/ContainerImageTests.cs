using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What an image brings into a running container, with a real launcher.</summary>
public sealed class ContainerImageTests
{
    public ContainerImageTests() =>
        Assert.SkipUnless(IsIsolated && UserBlocks.AreAvailable, "Containers need the machine's root.");

    [Fact]
    public async Task A_file_gives_the_right_to_bind_low_ports_and_otherwise_only_what_the_list_names()
    {
        await using var lab = new PicketLab();
        var folder = Directory.CreateDirectory(lab.Flock.Folder).FullName;
        ShellScript.Run(
            folder,
            """
            echo capability NET_RAW >consent
            umoci init --layout made; umoci new --image made:1; umoci unpack --image made:1 bundle; cd bundle/rootfs; mkdir web raw root
            for d in web raw root; do cp /bin/busybox $d/grep; done
            setcap cap_net_bind_service=ep web/grep; setcap cap_net_raw=ep raw/grep; setcap cap_setuid,cap_sys_admin=ep root/grep
            cd ../..; umoci repack --image made:1 bundle; zcat made/blobs/sha256/$(ls -S made/blobs/sha256 | head -1) >layer.tar
            """
        );
        lab.Consent = $"{folder}/consent";
        await lab.Flock.StartNodeAsync(1);
        var image = new TestImage(
            $"{folder}/image",
            """{"User":"app"}""",
            [],
            topLayer: await File.ReadAllBytesAsync($"{folder}/layer.tar", Cancel)
        );
        const string Probe =
            "for d in web raw root; do /$d/grep CapEff /proc/self/status | cut -c21-; done; grep NoNewPrivs /proc/self/status | cut -f2";

        Assert.Equal("0400 0000 0000 0", await RunAsync("plain", Probe, null));
        Assert.Equal("0400 0000 0000 0", await lab.ShellAsync("plain", Probe));
        Assert.Equal(
            "0400 2000 0000 0",
            await RunAsync(
                "dropped",
                $"su app -c '{Probe}'",
                new()
                {
                    User = "0",
                    Capabilities = { "NET_RAW" },
                    Seccomp = true,
                    Init = true,
                }
            )
        );
        Assert.Equal("0000 0000 0000 1", await RunAsync("off", Probe, new() { NoFileCapabilities = true }));
        image = new TestImage($"{folder}/bare", "{}", []);
        Assert.Equal("1", await RunAsync("bare", "grep NoNewPrivs /proc/self/status | cut -f2", null));

        async Task<string> RunAsync(string id, string script, ContainerSpec? settings)
        {
            await lab.Picket.StartAsync(
                Script(id, $"echo $({script}); sleep 600").In(image).With(it => it.Container = settings),
                image.Files,
                Cancel
            );
            await UntilAsync(async () => (await lab.LogAsync(id)).EndsWith('\n'), "the program");
            return (await lab.LogAsync(id)).Trim();
        }
    }

    [Fact]
    public async Task Signals_that_crun_keeps_reach_the_program_also_from_a_new_launcher()
    {
        await using var lab = await StartAsync();
        const int SigWindowChange = 28;
        var image = new TestImage($"{lab.Flock.Folder}/image", """{"StopSignal":"SIGWINCH"}""", []);
        foreach (var (id, hasInit) in new[] { ("first", false), ("init", true) })
        {
            const string Server =
                "trap 'echo got; trap \"kill $!; exit 7\" WINCH; echo again' WINCH; sleep 600 & echo up; while :; do wait; done";
            var spec = Script(id, Server)
                .In(image)
                .WithFile("conf", "one")
                .With(it => (it.ChangeSignal, it.Container) = (SigWindowChange, new() { Init = hasInit }));
            await lab.Picket.StartAsync(spec, image.Files, Cancel);
            await UntilAsync(async () => await lab.LogAsync(id) == "up\n", "the program");
            await lab.WhenAsync(id, InstancePhase.Serving);
            await lab.Picket.RenderAsync(spec.With(it => it.Files[0].Content = Text("two")), Cancel);
            await UntilAsync(async () => await lab.LogAsync(id, 1) == "again\n", "the signal");
        }
        await lab.KillLauncherAsync();
        await UntilAsync(
            async () => await Record.ExceptionAsync(() => lab.LogAsync("first")) is null,
            "a new launcher"
        );
        Assert.Equal("exit code 7", (await lab.StopAsync("first")).LastExit);
        Assert.Equal("exit code 7", (await lab.StopAsync("init")).LastExit);
    }

    [Fact]
    public async Task The_layers_of_a_running_container_outlast_a_new_launcher_and_a_prune_and_a_flat_image_still_runs()
    {
        await using var lab = await StartAsync();
        string[][] common =
        [
            .. Enumerable.Range(2, ImageConfig.MaxLayers - 2).Select(number => new[] { $"seed/{number}" }),
        ];
        var one = new TestImage($"{lab.Flock.Folder}/one", "{}", [.. common, ["app = 1"]]);
        var two = new TestImage($"{lab.Flock.Folder}/two", "{}", [.. common, ["app = 2", "seed/.wh.2"]]);
        var layers = $"{lab.LauncherFolder}/artifacts-layers1";
        await lab.Picket.StartAsync(Once("one", "true").In(one), one.Files, Cancel);
        await lab.WhenAsync("one", InstancePhase.Exited);
        await lab.StopAsync("one");
        var spec = Script("two", "sleep 600")
            .In(two)
            .WithVolume(path: "/seed")
            .With(it => (it.Container, it.StopWithinMs) = (new() { FilledVolumes = { "data" } }, 100));
        await lab.Picket.StartAsync(spec, two.Files, Cancel);
        await lab.WhenAsync("two", InstancePhase.Serving);

        await lab.KillLauncherAsync();
        await UntilAsync(
            async () => await Record.ExceptionAsync(() => lab.ShellAsync("two", "true")) is null,
            "a new launcher"
        );
        await lab.Picket.MeasureDiskAsync(prune: true, Cancel);
        Assert.Equal(ImageConfig.MaxLayers, Directory.GetDirectories(layers).Length);
        Assert.Equal("2 125", await lab.ShellAsync("two", "cat /app; ls /seed | wc -l"));
        await lab.StopAsync("two");
        await lab.Picket.MeasureDiskAsync(prune: true, Cancel);
        await UntilAsync(() => Directory.GetDirectories(layers).Length == 0, "the layers to go");

        // As release 0.2.0 has left it. No file is sent.
        var flat = Directory
            .CreateDirectory($"{lab.LauncherFolder}/artifacts/image-{Path.GetFileName(one.Files[0])}")
            .FullName;
        ShellScript.Run(
            flat,
            $"cp {one.Files[0]} config.json; mkdir rootfs; tar -C rootfs -xf {one.Files[1]}; echo old >rootfs/app"
        );
        Assert.Equal("old\n", (await lab.RunAsync(Once("flat", "cat /app").In(one), InstancePhase.Exited)).LastOutput);
    }
}
