using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What a list forbids a container, with a real launcher.</summary>
public sealed class ContainerRestrictionTests
{
    /// <summary>Prints those of its arguments into which it can write.</summary>
    private const string Writable = "w() { for f; do if (echo x >>$f) 2>/dev/null; then echo $f; fi; done; }; w";

    public ContainerRestrictionTests() =>
        Assert.SkipUnless(IsIsolated && UserBlocks.AreAvailable, "Containers need the machine's root.");

    [Fact]
    public async Task Read_only_dropped_capabilities_modes_and_the_limit_on_processes_hold()
    {
        await using var lab = await StartAsync();
        var image = new TestImage(
            $"{lab.Flock.Folder}/image",
            """{"WorkingDir":"/new"}""",
            [
                ["tmp/", "data/seed = 1", "hidden/a"],
            ]
        );
        var settings = new ContainerSpec
        {
            ReadOnly = true,
            NoFileLinks = true,
            DroppedCapabilities =
            {
                "DAC_OVERRIDE",
                "FOWNER",
                "FSETID",
                "KILL",
                "NET_BIND_SERVICE",
                "SETFCAP",
                "SETPCAP",
                "SYS_CHROOT",
            },
            FilledVolumes = { "data" },
            Tmpfs =
            {
                new TmpfsSpec { Path = "/run", NoExec = true },
                new TmpfsSpec
                {
                    Path = "/own",
                    Mode = 0b111_000_000,
                    Owner = new() { User = 70, Group = 71 },
                },
                new TmpfsSpec { Path = "/hidden", ReadOnly = true },
            },
        };
        var spec = Script("a", "grep 'Cap[EB]' /proc/self/status | cut -c22-; exec sleep 600")
            .In(image)
            .WithVolume(path: "/data")
            .WithFile("/run/secrets/key", "plum")
            .With(it => it.Container = settings)
            .With(it => it.Volumes[0].ReadOnly = true);
        spec.Files[0].Mode = 0b100_000_000;
        spec.Files[0].Owner = new() { User = 70, Group = 5 };
        await lab.Picket.StartAsync(spec, image.Files, Cancel);
        await lab.WhenAsync("a", InstancePhase.Serving);

        Assert.Equal("0c1\n0c1\n", await lab.LogAsync("a"));
        Assert.Equal("0c1", await lab.ShellAsync("a", "grep CapBnd /proc/self/status | cut -c22-"));
        const string Places =
            "/x /tmp/x /etc/passwd /crux/work/x /data/x /data/seed /hidden/x /own/x /run/x /dev/shm/x";
        Assert.Equal("/run/x /dev/shm/x", await lab.ShellAsync("a", $"{Writable} {Places}"));
        Assert.Equal(
            "1 700 70:71 400 70:5",
            await lab.ShellAsync("a", "cat /data/seed; ls /hidden; stat -c '%a %u:%g' /own /run/secrets/key")
        );
        Assert.Matches(
            "denied plum$",
            await lab.ShellAsync("a", "cat /run/secrets/key 2>&1; su app -c 'cat /run/secrets/key'")
        );
        Assert.EndsWith(
            "denied!126",
            await lab.ShellAsync("a", "cp /bin/busybox /run/true; /run/true"),
            StringComparison.Ordinal
        );

        // Docker lets this script start four too.
        const string Forks = "for i in 1 2 3 4 5 6; do sleep 600 & echo $i; done";
        var forks = await lab.RunAsync(
            Once("forks", Forks).In(image).With(it => it.MaxProcesses = 5),
            InstancePhase.Failed
        );
        Assert.Matches("^1\n2\n3\n4\n[^\n]*can't fork", forks.LastOutput);

        spec.Id = "stranger";
        spec.Files[0].Owner.User = UserBlocks.Size;
        await lab.RefusesAsync("its numbers must be below", spec);
    }

    [Fact]
    public async Task A_write_to_a_shipped_file_or_beside_it_fails()
    {
        await using var lab = await StartAsync();
        var image = new TestImage(
            $"{lab.Flock.Folder}/image",
            "{}",
            [
                ["etc/app/old"],
            ]
        );
        var spec = Script("a", "exec sleep 600")
            .In(image)
            .WithFile("/etc/app/db.conf", "plum")
            .WithFile("/etc/single", "one")
            .With(it => it.Container = new() { NoFileLinks = true, FileFolders = { "/etc/app", "/etc/app/empty" } });
        await lab.Picket.StartAsync(spec, image.Files, Cancel);
        await lab.WhenAsync("a", InstancePhase.Serving);

        Assert.Equal(
            "/etc/new",
            await lab.ShellAsync(
                "a",
                $"{Writable} /etc/app/new /etc/app/db.conf /etc/app/empty/new /etc/single /etc/new"
            )
        );
        const string Replace =
            "for f in /etc/app/db.conf /etc/single; do sed -i s/./X/ $f 2>/dev/null; rm -f $f 2>/dev/null; cat $f; echo; done";
        Assert.Equal("plum one db.conf empty", await lab.ShellAsync("a", $"{Replace}; ls /etc/app"));
    }

    [Fact]
    public void No_restriction_goes_to_a_launcher_that_would_ignore_it()
    {
        InstanceSpec[] specs =
        [
            new() { MaxProcesses = 5 },
            new() { StartAttempts = 1 },
            new() { Volumes = { new VolumeSpec { ReadOnly = true } } },
            new() { Files = { new FileSpec { Owner = new() } } },
            new() { Container = new() { ReadOnly = true } },
            new() { Container = new() { NoFileLinks = true } },
            new() { Container = new() { DroppedCapabilities = { "KILL" } } },
            new() { Container = new() { FileFolders = { "/etc/app" } } },
            new() { Container = new() { Tmpfs = { new TmpfsSpec { NoExec = true } } } },
            new() { Container = new() { Tmpfs = { new TmpfsSpec { ReadOnly = true } } } },
            new() { Container = new() { Tmpfs = { new TmpfsSpec { Mode = 0 } } } },
            new() { Container = new() { Tmpfs = { new TmpfsSpec { Owner = new() } } } },
        ];

        Assert.All(specs, spec => Assert.Equal(4u, SpecVersion.NeededBy(spec)));
        Assert.Equal(
            3u,
            SpecVersion.NeededBy(
                new()
                {
                    Container = new()
                    {
                        Tmpfs =
                        {
                            new TmpfsSpec { Path = "/tmp", SizeBytes = 9 },
                        },
                    },
                }
            )
        );
    }

    [Fact]
    public void A_launcher_of_the_last_release_lacks_only_what_is_new_and_an_older_one_is_refused()
    {
        var last = new Snapshot { Revision = 1, Features = { "gateway" } };

        Assert.Null(LauncherVersion.FindRefusal(last));
        Assert.Contains("too old: this needs release 0.4", LauncherVersion.FindRefusal(last, needed: 4));
        Assert.Contains("too old: this needs release 0.3", LauncherVersion.FindRefusal(new() { Revision = 1 }));
        Assert.Null(LauncherVersion.FindRefusal(new() { Revision = 1, Protocol = 4 }, needed: 4));
    }
}
