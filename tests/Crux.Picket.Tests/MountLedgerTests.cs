using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

public sealed class MountLedgerTests
{
    private const string Gone = "is empty, and is not the directory that it was";

    [Fact]
    public async Task No_container_starts_on_the_empty_directory_that_a_missing_disk_has_left()
    {
        Assert.SkipUnless(IsIsolated, "Containers need the machine's root.");
        await using var lab = new PicketLab();
        var root = Directory.CreateDirectory(lab.Flock.Folder).FullName;
        ShellScript.Run(root, $"mkdir data; echo 'mount \"{root}\"' >consent");
        lab.Consent = $"{root}/consent";
        await lab.Flock.StartNodeAsync(1);
        var image = new TestImage($"{root}/image", "{}", []);
        await RunAsync(Database("first"));
        // As after an upgrade from a launcher that kept no such records.
        var records = Path.Combine(lab.LauncherFolder, "mounts1");
        Directory.Delete(records, recursive: true);
        await lab.KillLauncherAsync();
        await lab.RunAsync(Sleeper("other"));
        await UntilAsync(
            () => Directory.Exists(records) && Directory.GetFiles(records) is [var file] && !file.Contains(".tmp"),
            "the record"
        );

        ShellScript.Run(root, "mv data disk; mkdir data; touch disk/crash");
        await lab.WhenAsync("first", status => status.LastExit.Contains(Gone));
        await lab.StopAsync("first");
        await lab.RefusesAsync(Gone, Database("second"), image.Files);
        Assert.Empty(Directory.GetFileSystemEntries($"{root}/data"));

        // The same directory may be empty, as a spool is.
        ShellScript.Run(root, "rmdir data; mv disk data; rm data/rows");
        await RunAsync(Database("third"));
        await lab.StopAsync("third");

        ShellScript.Run(root, "mv data disk; mkdir data");
        await RunAsync(Database("released").With(spec => spec.NewPaths.Add($"{root}/data")));

        InstanceSpec Database(string id) =>
            Script(id, "touch /data/rows; until rm /data/crash 2>/dev/null; do sleep 0.1; done; exit 1")
                .In(image)
                .With(spec => spec.StopWithinMs = 1)
                .With(spec =>
                    spec.Container = new()
                    {
                        Mounts =
                        {
                            new MountSpec { Source = $"{root}/data", Target = "/data" },
                        },
                    }
                );

        async Task RunAsync(InstanceSpec spec)
        {
            await lab.Picket.StartAsync(spec, image.Files, Cancel);
            await UntilAsync(() => File.Exists($"{root}/data/rows"), "the rows");
        }
    }

    [Fact]
    public void A_file_server_that_hangs_is_refused_and_holds_up_nothing()
    {
        Assert.SkipUnless(IsIsolated, "A mount needs the machine's root.");
        var root = Directory.CreateTempSubdirectory("crux-").FullName;
        ShellScript.Run(root, $"mkdir share; echo 'mount \"{root}\"' >consent");
        var ledger = new MountLedger($"{root}/ledger", new($"{root}/consent"), TimeSpan.FromMilliseconds(200));

        var refusal = MountView.Enter(() =>
        {
            // Nobody answers on it, so every call on the mount waits until it is closed.
            using var server = Libc.Open("/dev/fuse", Libc.ReadWrite);
            var options = $"fd={server.Number()},rootmode=40000,user_id=0,group_id=0";
            Libc.Demand(Libc.Mount("silent", $"{root}/share", "fuse", 0, options), "mount the share");
            return Assert.Throws<InstanceRefusedException>(() =>
                ledger.Demand([new MountSpec { Source = $"{root}/share" }])
            );
        });

        Assert.Contains("does not answer", refusal.Message);
        Directory.Delete(root, recursive: true);
    }
}
