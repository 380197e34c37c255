using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

public sealed class ContainerTests
{
    public ContainerTests() =>
        Assert.SkipUnless(IsIsolated && UserBlocks.AreAvailable, "Containers need the machine's root.");

    [Fact]
    public async Task A_container_runs_as_its_image_says_with_the_checks_logs_files_volumes_and_adoption_of_a_process()
    {
        await using var lab = await StartAsync();
        var image = new TestImage(
            Path.Combine(lab.Flock.Folder, "image"),
            """{"User":"app","Entrypoint":["/bin/sh","/srv/run"],"Cmd":["default"],"Env":["A=image","B=image"],"WorkingDir":"/srv","StopSignal":"SIGUSR1"}""",
            [
                [
                    "srv/gone",
                    "srv/emptied/old",
                    "srv/run = trap 'exit 7' USR1; trap 'cat /etc/app/conf' HUP; echo $* $A $B $(id -u):$(id -g) $HOME * emptied/* >/dev/stdout; sleep 600 & while :; do wait; done",
                ],
                ["srv/emptied/new", "srv/emptied/.wh..wh..opq", "srv/.wh.gone"],
            ]
        );
        var spec = Exec("a", "")
            .In(image)
            .WithVariable("B", "list")
            .WithVariable("KEY", "hunter2")
            .WithVolume(path: "/var/db")
            .WithFile("/etc/app/conf", "one\n")
            .WithFile("x/y", "{{volume.data}}")
            .With(it =>
                (it.ChangeSignal, it.Check) = (
                    1,
                    new CheckSpec { Kind = CheckKind.Exec, Command = { Text("busybox"), Text("pidof"), Text("sleep") } }
                )
            );
        await lab.Picket.StartAsync(spec, image.Files, Cancel);
        var pid = (await lab.WhenAsync("a", InstancePhase.Serving)).Pid;
        Assert.Equal("default image list 70:71 /var/app emptied run emptied/new\n", await lab.LogAsync("a"));

        await lab.KillLauncherAsync();
        await UntilAsync(
            async () => await Record.ExceptionAsync(() => lab.ShellAsync("a", "true")) is null,
            "a new launcher"
        );
        Assert.Equal(
            "one /var/db!3",
            await lab.ShellAsync(
                "a",
                "cat >/var/db/kept; cat $CRUX__SOCKET 2>&1 | grep -q 'No such device' && cat /etc/app/conf /crux/work/x/y; exit 3",
                "data"u8.ToArray()
            )
        );
        Assert.Equal(pid, (await lab.ListAsync())[0].Pid);
        await lab.Picket.RenderAsync(spec.With(it => it.Files[0].Content = Text("two\n")), Cancel);
        await UntilAsync(async () => await lab.LogAsync("a", 1) == "two\n", "the signal");
        await foreach (
            var _ in lab
                .Picket.ExecAsync(
                    "a",
                    ["sh", "-c", "sleep 777 & echo $! >/var/db/pid; echo; wait"],
                    AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(),
                    Cancel
                )
                .Take(1)
        )
            Assert.Equal("", await lab.ShellAsync("a", "test -e /proc/$(cat /var/db/pid)/cwd"));
        await UntilAsync(
            async () => await lab.ShellAsync("a", "test -e /proc/$(cat /var/db/pid)/cwd") == "!1",
            "the abandoned command to end"
        );
        // A stop also reaches a container that is suspended.
        const int SigStop = 19;
        new Cgroup([.. new InstanceFolder(lab.FolderOf("a")).ReadState().Cgroups])
            .Members()
            .ForEach(member => Libc.Kill(member, SigStop));
        Assert.Equal("exit code 7", (await lab.StopAsync("a")).LastExit);
        await UntilAsync(async () => !await lab.StoresAsync("hunter2"), "the environment to be removed");

        // No file is sent: the image is unpacked already.
        await lab.RunAsync(Exec("b", "", "given").In(image).WithVolume().With(it => it.Check = spec.Check));
        Assert.StartsWith("given image image", await lab.LogAsync("b"), StringComparison.Ordinal);
        Assert.Equal("data", await lab.ShellAsync("b", "cat /crux/volumes/data/kept"));
    }

    [Fact]
    public async Task A_containers_root_is_not_the_machines_its_limits_hold_and_bad_images_are_refused()
    {
        await using var lab = await StartAsync();
        var (image, other) = (
            new TestImage(
                Path.Combine(lab.Flock.Folder, "image"),
                "{}",
                [
                    ["a"],
                ]
            ),
            new TestImage(
                Path.Combine(lab.Flock.Folder, "other"),
                """{"User":"ghost"}""",
                [
                    ["b"],
                ]
            )
        );
        await lab.RefusesAsync(
            "A layer has the digest",
            Exec("a", "sh").In(image),
            [image.Files[0], .. other.Files.Skip(1)]
        );
        await lab.RefusesAsync("USER is 'ghost'", Exec("a", "sh").In(other).WithVolume(), other.Files);
        await lab.RefusesAsync("neither ENTRYPOINT nor CMD", Exec("a", "").In(image), image.Files);

        foreach (var id in new[] { "first", "second" })
        {
            await lab.RunAsync(
                Once(id, "rm /a && touch /v/$(id -u) && chown 70 /etc/group && su app -c 'id -u'")
                    .In(image)
                    .WithVolume(path: "/v"),
                InstancePhase.Exited
            );
            Assert.Equal("70\n", (await lab.StopAsync(id)).LastOutput);
        }
        Assert.True(ReservedUsers.IsInstance(Libc.OwnerOf(Path.Combine(Assert.Single(lab.Picket.Volumes).Path, "0"))));
        if (CgroupTree.Find().Limits)
            Assert.Equal(
                "killed: out of memory",
                (
                    await lab.RunAsync(
                        Once("big", "dd if=/dev/zero of=/dev/null bs=64M count=1")
                            .In(image)
                            .With(it => it.MemoryBytes = 16 << 20),
                        InstancePhase.Failed
                    )
                ).LastExit
            );
    }

    [Fact]
    public void No_sequence_of_links_and_whiteouts_in_layers_changes_anything_outside()
    {
        var (folder, random) = (Directory.CreateTempSubdirectory(), new Random(92));
        try
        {
            var outside = folder.CreateSubdirectory("outside").FullName;
            File.WriteAllText(Path.Combine(outside, "a"), "kept");
            string[] names =
            [
                "a",
                "a",
                "b",
                "b",
                "a/a",
                "b/a",
                "a/b",
                "a/.wh.a",
                "b/.wh..wh..opq",
                ".wh.a",
                "/b",
                "../outside/a",
                "a/.wh...",
            ];
            string[] targets = [outside, $"{outside}/a", "../outside", "../outside/a", "..", "a", "b", "b/a"];
            var applied = 0;
            for (var round = 0; round < 400; round++)
            {
                var stack = new LayerStack(new RootedTree(folder.CreateSubdirectory($"{round}").FullName));
                for (var layer = 0; layer < 4; layer++)
                {
                    using var tar = new MemoryStream(
                        TestImage.Tar([
                            .. random
                                .GetItems(names, 2)
                                .Select(name =>
                                    name
                                    + Pick([
                                        "/",
                                        " = new",
                                        $" -> {Pick(targets)}",
                                        $" -> {Pick(targets)}",
                                        $" => {Pick(targets)}",
                                    ])
                                ),
                        ])
                    );
                    var problem = Record.Exception(() => stack.Apply(tar));
                    Assert.True(problem is null or InvalidDataException or IOException, $"{problem}");
                    applied += problem is null ? 1 : 0;
                }
                Assert.Equal("kept", File.ReadAllText(Assert.Single(Directory.GetFileSystemEntries(outside))));
                Assert.Equal(round + 2, folder.GetFileSystemInfos().Length);
            }
            Assert.InRange(applied, 400, 1_500);
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        string Pick(string[] choices) => choices[random.Next(choices.Length)];
    }
}
