using System.Diagnostics;
using Crux.Backups.Volumes;

namespace Crux.Backups.Tests;

public sealed class StagingScriptTests : IDisposable
{
    // Every file has one size and one time, so only inodes and ctimes tell them apart.
    private static readonly string[] Changes =
    [
        "printf %04d NUMBER >A; touch -d @5000 A",
        "printf %04d NUMBER >A; touch -d @5000 A",
        "printf %04d NUMBER >A; touch -d @5000 A",
        "rm -rf A",
        "rm -rf A; mkdir A",
        "mkdir A",
        "mv -T A B",
        "mv -T A moved; mv -T B A; mv -T moved B",
        "ln -f A B",
        "rm -rf A; ln -s ../b A; touch -h -d @5000 A",
        "chmod 750 A",
        "touch -h -d @NUMBER A",
    ];

    private static readonly string[] Paths =
    [
        "a",
        "b",
        "'c d'",
        "a/x",
        "b/x",
        "a/y",
        "b/y",
        "a/x/z",
        "b/x/z",
        "'new\nline'",
        "$(printf 'caf\\351')",
    ];

    // It waits until the clock of the file system has moved on.
    private const string Tick = """
        touch ../../first; until touch ../../second; [ ../../second -nt ../../first ]; do :; done
        stat -c %.9Z ../../first
        """;

    private const string Describe = """
        find . -printf '%p %y %m %T@ %l\n' | sort; find . -type f -printf '%p %n ' -exec cat {} \; -printf '\n' | sort
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-staging").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    public async Task After_any_changes_a_frozen_pass_leaves_an_equal_copy(int seed, bool hasHardLinks)
    {
        var changes = Array.FindAll(Changes, it => hasHardLinks || !it.StartsWith("ln -f", StringComparison.Ordinal));
        var random = new Random(seed);
        using var stage = StartStage();
        await stage.StandardOutput.ReadLineAsync(Cancel);
        for (var round = 0; round < 30; round++)
        {
            var steps = Enumerable
                .Range(0, 8)
                .Select(_ =>
                    changes[random.Next(changes.Length)]
                        .Replace("NUMBER", $"{random.Next(10_000)}")
                        .Replace("A", Paths[random.Next(Paths.Length)])
                        .Replace("B", Paths[random.Next(Paths.Length)])
                );
            var since = await RunAsync("source/data", $"exec 2>/dev/null\n{string.Join('\n', steps)}\n{Tick}");
            var isFrozen = random.Next(2) == 0;
            await PassAsync(stage, isFrozen, since);
            if (isFrozen)
                Assert.Equal(await RunAsync("source/data", Describe), await RunAsync("copy/data", Describe));
        }
    }

    [Fact]
    public async Task A_frozen_pass_copies_only_what_has_changed_or_was_copied_in_part_and_keeps_holes()
    {
        Assert.SkipUnless(
            await RunAsync("", $"set -- .; {VolumeScripts.Flush} && echo yes") == "yes\n",
            "It needs ext4, XFS or Btrfs."
        );
        // The running pass fails to copy one file, and the frozen one must not walk the trees.
        const string Cp = """
            #!/bin/sh
            /bin/cp "$@" || exit
            [ "$2" != -u ] || : >../copy/data/cut
            """;
        await RunAsync("", $"mkdir bin; cat >bin/cp <<'END'\n{Cp}\nEND\nchmod +x bin/cp");
        using var stage = StartStage();
        await stage.StandardOutput.ReadLineAsync(Cancel);
        await PassAsync(
            stage,
            isFrozen: false,
            await RunAsync("source/data", $"echo 1 | tee same changed >cut; truncate -s 1G holes\n{Tick}")
        );
        var before = await RunAsync("copy/data", "stat -c %.9Z same");
        Assert.Equal("", await RunAsync("copy/data", "cat cut"));

        await PassAsync(stage, isFrozen: true, await RunAsync("source/data", $"echo 2 >changed\n{Tick}"));

        Assert.Equal(
            $"{before}1\n2\n1\n0\n",
            await RunAsync("copy/data", "stat -c %.9Z same; cat same changed cut; stat -c %b holes")
        );
    }

    [Theory]
    [InlineData("a", "", 1)]
    [InlineData("a", "", 2)]
    [InlineData("'new\nline'", "", 1)]
    [InlineData("a", "mkdir keep; ln a/in/f keep", 1)]
    [InlineData("a", "mkdir keep; ln a/in/f keep", 2)]
    public async Task Folders_that_are_swapped_only_while_they_are_copied_leave_no_wrong_content(
        string folder,
        string links,
        int swappedPass
    )
    {
        var swap = $"mv {folder} t; mv b {folder}; mv t b";
        var cp = $"""
            #!/bin/sh
            [ "$2" = -u ] && rm ../swap 2>/dev/null || exec /bin/cp "$@"
            (cd data; {swap}); /bin/cp "$@"; cd data; {swap}
            """;
        await RunAsync("", $"mkdir bin; cat >bin/cp <<'END'\n{cp}\nEND\nchmod +x bin/cp");
        using var stage = StartStage();
        await stage.StandardOutput.ReadLineAsync(Cancel);
        var fill = $"mkdir -p {folder}/in b/in; echo 1 >{folder}/in/f; echo 2 >b/in/f; touch -d @5000 */in/f; {links}";
        var since = await RunAsync("source/data", $"{fill}\n{Tick}");
        for (var pass = 1; pass <= 2; pass++)
        {
            if (pass == swappedPass)
                await RunAsync("", "touch swap");
            await PassAsync(stage, isFrozen: false, since);
            since = await RunAsync("source/data", Tick);
        }

        await PassAsync(stage, isFrozen: true, since);

        Assert.Equal(await RunAsync("source/data", Describe), await RunAsync("copy/data", Describe));
    }

    [Theory]
    [InlineData("-n user.colour -v blue", "done")]
    [InlineData("-n user.size -v large", "done")]
    [InlineData("-x user.colour", null)]
    public async Task A_copy_is_given_up_if_its_folder_keeps_an_attribute_that_the_source_has_lost(
        string change,
        string? answer
    )
    {
        using var stage = StartStage();
        await stage.StandardOutput.ReadLineAsync(Cancel);
        var since = await RunAsync("source/data", $"mkdir a; setfattr -n user.colour -v red a\n{Tick}");
        await PassAsync(stage, isFrozen: false, since);
        since = await RunAsync("source/data", $"setfattr {change} a\n{Tick}");
        await PassAsync(stage, isFrozen: false, since);

        await stage.StandardInput.WriteAsync($"frozen {since}");

        Assert.Equal(answer, await stage.StandardOutput.ReadLineAsync(Cancel));
    }

    // .NET can't delete a name that is not UTF-8.
    public void Dispose()
    {
        using var removal = Process.Start("rm", ["-rf", _folder]);
        removal.WaitForExit();
    }

    private static async Task PassAsync(Process stage, bool isFrozen, string since)
    {
        await stage.StandardInput.WriteAsync($"{(isFrozen ? "frozen" : "running")} {since}");
        Assert.Equal("done", await stage.StandardOutput.ReadLineAsync(Cancel));
    }

    private Process StartStage()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "source/data"));
        Directory.CreateDirectory(Path.Combine(_folder, "copy/data"));
        return Start("copy", VolumeScripts.CommandOf(VolumeScripts.Stage, ["data"]));
    }

    private async Task<string> RunAsync(string folder, string script)
    {
        using var shell = Start(folder, ["sh", "-c", script]);
        return await shell.StandardOutput.ReadToEndAsync(Cancel);
    }

    private Process Start(string folder, string[] command) =>
        Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                WorkingDirectory = Path.Combine(_folder, folder),
                Environment =
                {
                    ["SOURCE"] = Path.Combine(_folder, "source"),
                    ["PATH"] = $"{_folder}/bin:/usr/bin:/bin",
                },
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
}
