using Crux.Contracts.Instances;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>One volume in several instances at the same time, with a real launcher.</summary>
public sealed class NamedVolumeTests
{
    public NamedVolumeTests() =>
        Assert.SkipUnless(IsIsolated && UserBlocks.AreAvailable, "Containers need the machine's root.");

    [Fact]
    public async Task All_containers_see_the_same_owners_and_the_first_image_with_files_there_fills_it()
    {
        await using var lab = await StartAsync();
        var bare = new TestImage($"{lab.Flock.Folder}/bare", "{}", []);
        var full = new TestImage(
            $"{lab.Flock.Folder}/full",
            "{}",
            [
                ["srv/style.css = one"],
            ]
        );
        await RunAsync(lab, Mounting("reader", bare, isReadOnly: true), bare);
        await RunAsync(lab, Mounting("app", full), full);
        await RunAsync(lab, Mounting("worker", bare), bare);

        Assert.Equal("one", await lab.ShellAsync("reader", "cat /srv/style.css"));
        Assert.Equal(
            "",
            await lab.ShellAsync("app", "echo two >/srv/style.css; echo a >/srv/upload; chown 70:71 /srv/upload")
        );
        Assert.Equal(
            "70:71 a b",
            await lab.ShellAsync("worker", "echo b >>/srv/upload; stat -c %u:%g /srv/upload; cat /srv/upload")
        );
        Assert.Contains("Read-only", await lab.ShellAsync("reader", "touch /srv/new 2>&1"));
        await lab.StopAsync("app");
        await RunAsync(lab, Mounting("next", full), full);
        Assert.Equal("two", await lab.ShellAsync("next", "cat /srv/style.css"));
        var refusal = await Assert.ThrowsAsync<InstanceRefusedException>(() =>
            lab.Picket.RemoveVolumeAsync("shop.0.files", Cancel)
        );
        Assert.Contains("uses the volume shop.0.files", refusal.Message);
    }

    [Fact]
    public async Task A_plain_program_shares_it_too_and_no_instance_gets_one_of_another_horde()
    {
        await using var lab = await StartAsync();
        var volume = new VolumeSpec { Name = "files", Owner = "shop.0" };
        var path = $"{lab.LauncherFolder}/volumes/shop.0/files";

        await lab.RunAsync(Sleeper("one").With(it => it.NamedVolumes.Add(volume)));
        await lab.RunAsync(Sleeper("two").With(it => it.NamedVolumes.Add(volume)));

        Assert.Equal("", await lab.ShellAsync("one", $"umask 077; echo a >{path}/note"));
        Assert.Equal("a b", await lab.ShellAsync("two", $"echo b >>{path}/note; cat {path}/note"));
        await lab.RefusesAsync(
            "horde",
            Sleeper("spy").With(it => it.NamedVolumes.Add(new VolumeSpec(volume) { Owner = "team--shop.0" }))
        );
    }

    private static InstanceSpec Mounting(string id, TestImage image, bool isReadOnly = false) =>
        Script(id, "sleep 600")
            .In(image)
            .With(spec =>
            {
                spec.StopWithinMs = 1;
                spec.Container = new() { FilledVolumes = { "files" } };
                spec.NamedVolumes.Add(
                    new VolumeSpec
                    {
                        Name = "files",
                        Owner = "shop.0",
                        Path = "/srv",
                        ReadOnly = isReadOnly,
                    }
                );
            });

    private static async Task RunAsync(PicketLab lab, InstanceSpec spec, TestImage image)
    {
        await lab.Picket.StartAsync(spec, image.Files, Cancel);
        await lab.WhenAsync(spec.Id, InstancePhase.Serving);
    }
}
