using System.Diagnostics;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Machines with other programs than GNU's, and programs that change a machine under its instances.</summary>
public sealed class DistributionTests
{
    private const string Value = "a 'b' \"c\" \\n $V0 ${V1} #e\n";

    // The launcher ignores PATH, so the programs themselves are covered.
    [Theory]
    [InlineData("/bin/busybox", "env cat rm du chmod sh")]
    [InlineData("/usr/bin/coreutils", "env cat rm du chmod")]
    public async Task An_instance_runs_with_the_programs_of_busybox_or_uutils(string multicall, string programs)
    {
        Assert.SkipUnless(MountView.IsAvailable(), "It needs mount namespaces.");
        var cover = $"for name in {programs}; do mount --bind {multicall} $(PATH=/usr/bin:/bin command -v $name); done";
        await using var lab = await LauncherLab.StartAsync(LauncherLab.AfterMounts(cover));
        var status = await lab.Node.RunAsync(
            Sleeper("a").WithVariable("V1", Value).WithVariable("V0", "").WithVariable("PWD", "/x")
        );

        var variables = (await File.ReadAllTextAsync($"/proc/{status.Pid}/environ", Cancel)).Split('\0');
        Assert.Equal(
            ["PWD=/x", "V0=", $"V1={Value}"],
            variables.Where(it => it is ['V', ..] or ['P', 'W', ..]).Order(StringComparer.Ordinal)
        );
        Assert.Equal(
            ["/bin/sleep", "600", ""],
            (await File.ReadAllTextAsync($"/proc/{status.Pid}/cmdline", Cancel)).Split('\0')
        );
        Assert.Equal(
            Path.Combine(lab.Node.FolderOf("a"), "work"),
            new DirectoryInfo($"/proc/{status.Pid}/cwd").LinkTarget
        );
        Assert.Contains(
            "SigIgn:\t0000000000000000",
            await File.ReadAllLinesAsync($"/proc/{status.Pid}/status", Cancel)
        );
        Assert.Equal("in!3", await lab.Node.ShellAsync("a", "echo in; exit 3"));
    }

    [Fact]
    public async Task A_variable_that_the_machine_can_not_set_is_refused()
    {
        Assert.SkipUnless(MountView.IsAvailable(), "It needs mount namespaces.");
        await using var lab = await LauncherLab.StartAsync(
            LauncherLab.AfterMounts("mount --bind /bin/busybox /usr/bin/env")
        );
        await lab.Node.RefusesAsync("'a.b' needs an 'env' program", Sleeper("a").WithVariable("a.b", "c"));
    }

    [Fact]
    public async Task An_instance_keeps_its_user_name_when_useradd_replaces_the_file()
    {
        Assert.SkipUnless(IsIsolated && MountView.IsAvailable(), "It needs uids and mount namespaces.");
        // The launcher's /etc is a copy in memory, so useradd changes nothing on this machine.
        const string CopyEtc =
            "mount -t tmpfs -o mode=755 etc /mnt; cp -a /etc/passwd /etc/group /etc/login.defs /mnt; mount --move /mnt /etc";
        await using var lab = await LauncherLab.StartAsync(LauncherLab.AfterMounts(CopyEtc));
        var seen = $"/proc/{(await lab.Node.RunAsync(Sleeper("a"))).Pid}/root/etc/passwd";

        foreach (var user in new[] { "crux-first", "crux-second" })
        {
            using var useradd = Process.Start(
                "nsenter",
                [$"--mount=/proc/{lab.Pid}/ns/mnt", "/usr/sbin/useradd", "--no-log-init", "-M", user]
            );
            await useradd.WaitForExitAsync(Cancel);
            Assert.Equal(0, useradd.ExitCode);
            await UntilAsync(() => new[] { user, "job1_0" }.All(File.ReadAllText(seen).Contains), "both names");
        }
        Assert.DoesNotContain(
            "job1_0",
            await File.ReadAllTextAsync($"{lab.Root}/etc/passwd", Cancel),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("/", "0::/system.slice/fulcrum-launcher.service/launcher", "/cg/system.slice/fulcrum-launcher.service")]
    [InlineData("/box", "0::/box/a.service/launcher", "/cg/a.service")]
    [InlineData("/box", "0::/other/a.service/launcher", "/cg")]
    [InlineData("/", "0::/../a.service/launcher", "/cg")]
    [InlineData("/", "0::/system.slice/fulcrum-launcher.service", "/cg")]
    [InlineData("/", "0::/", "/cg")]
    public void With_cgroup_v2_the_launcher_manages_its_unit_only_from_a_subgroup(
        string mountRoot,
        string own,
        string top
    ) => Assert.Equal(top, UnifiedCgroups.ChooseTop(mountRoot, "/cg", ["1:name=systemd:/", own]));
}
