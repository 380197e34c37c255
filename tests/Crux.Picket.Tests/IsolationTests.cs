using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What an instance can't do. Where the machine offers no isolation, the tests expect the warning instead.</summary>
public sealed class IsolationTests
{
    [Fact]
    public async Task An_instance_has_its_own_uid_and_reaches_nothing_of_the_node_or_of_other_instances()
    {
        await using var lab = await StartAsync();
        var other = await lab.RunAsync(Sleeper("other"), InstancePhase.Starting);
        Assert.Equal(
            !IsIsolated,
            lab.Picket.Warnings.Any(warning => warning.Contains("can read the node's key", StringComparison.Ordinal))
        );
        if (!IsIsolated)
            return;
        string[] secrets =
        [
            .. Directory.GetFiles(lab.Context.Options.StateDirectory),
            lab.Context.Options.FlockFile,
            $"{lab.FolderOf("other")}/spec",
            $"{lab.FolderOf("a")}/spec",
        ];
        Assert.All(secrets[..^1], path => Assert.True(File.Exists(path)));
        var script = $"""
            id -u
            grep -E '^(NoNewPrivs|CapEff)' /proc/self/status
            exec 2>/dev/null
            for file in {string.Join(' ', secrets)}; do cat $file >/dev/null && echo read $file; done
            kill -0 {other.Pid} && echo signalled
            test -w {lab.LauncherFolder}/{Wire.SocketName} && echo launcher
            echo x >>$CRUX_ARTIFACT_DIR/data && echo changed the artifact
            touch $CRUX_ARTIFACT_DIR/new && echo added to the artifact
            touch own $TMPDIR/own && test -w $CRUX__SOCKET
            """;
        var lines = (await lab.RunAsync(Once("a", script), InstancePhase.Exited, lab.Pack(("data", []))))
            .LastOutput.TrimEnd()
            .Split('\n');
        var user = uint.Parse(lines[0], CultureInfo.InvariantCulture);
        Assert.True(ReservedUsers.IsInstance(user) && !ProcessStat.RunsAs(other.Pid, user));
        Assert.Equal(["CapEff:\t0000000000000000", "NoNewPrivs:\t1"], lines[1..]);
    }

    [Fact]
    public async Task The_variables_of_an_instance_reach_no_privileged_program()
    {
        await using var lab = await StartAsync();
        var status = await lab.RunAsync(
            Once("a", "true").WithVariable("LD_PRELOAD", "/no/such/library.so"),
            InstancePhase.Exited
        );
        // The loader complains once for each program that gets the variable.
        Assert.Single(status.LastOutput.Split('\n'), line => line.Contains("library.so", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_instance_may_use_only_its_own_name_and_has_no_operator_role()
    {
        await using var lab = await StartAsync();
        var assembly = typeof(TestPlugins).Assembly.Location;
        var spec = Exec("a", Path.GetFileName(assembly))
            .With(it =>
                (it.Function, it.Restart) = (
                    $"{typeof(TestPlugins).FullName}.{nameof(TestPlugins.AskSocketAsync)}",
                    RestartPolicy.Never
                )
            );
        Assert.Contains(
            IsIsolated
                ? "job1_0: own\njob1_1: foreign\nbank1_0: foreign\nstatus: PermissionDenied\n"
                : "job1_0: own\njob1_1: own\nbank1_0: own\nstatus: OK\n",
            (await lab.RunAsync(spec, InstancePhase.Exited, lab.PackFiles(assembly))).LastOutput,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_cgroup_limits_cpu_and_memory()
    {
        await using var lab = await StartAsync();
        await lab.RunAsync(Sleeper("a").With(it => it.CpuMillis = 250), InstancePhase.Starting);
        var limits = CgroupTree.Find().Limits;
        Assert.Equal(
            !limits,
            lab.Picket.Warnings.Any(warning => warning.Contains("not enforced", StringComparison.Ordinal))
        );
        if (!limits)
            return;
        var cgroups = new Launcher.Launching.InstanceFolder(lab.FolderOf("a")).ReadState().Cgroups;
        var quota = cgroups
            .SelectMany(path => new[] { $"{path}/cpu.max", $"{path}/cpu.cfs_quota_us" })
            .Single(File.Exists);
        Assert.Equal("25000", (await File.ReadAllTextAsync(quota, Cancel)).Split(' ', '\n')[0]);
        var hungry = Exec("b", "/bin/dd", "if=/dev/zero", "of=/dev/null", "bs=64M", "count=1")
            .With(it => (it.MemoryBytes, it.Restart) = (16 << 20, RestartPolicy.Never));
        Assert.Equal("killed: out of memory", (await lab.RunAsync(hungry, InstancePhase.Failed)).LastExit);
    }
}
