using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Checks;
using Crux.Picket.Tracking;

namespace Crux.Picket.Tests;

/// <summary>The decisions that need no process.</summary>
public sealed class RulesTests
{
    [Fact]
    public void The_back_off_doubles_up_to_its_limit_and_a_long_run_resets_it()
    {
        var state = new InstanceState();
        long DelayAfter(long runMs)
        {
            (state.Phase, state.StartedBootMs) = (InstancePhase.Starting, state.DueBootMs);
            var now = state.StartedBootMs + runMs;
            Lifecycle.Exited(new InstanceSpec(), state, succeeded: false, leaseEnded: false, now);
            return state.DueBootMs - now;
        }

        var delays = Enumerable.Range(0, 100).Select(_ => DelayAfter(10)).ToList();
        Assert.Equal([250, 500, 1_000, 2_000, 4_000, 8_000, 16_000], delays[..7]);
        Assert.All(delays[7..], delay => Assert.Equal(Lifecycle.MaxBackoffMs, delay));
        Assert.Equal(250, DelayAfter(Lifecycle.StableMs));
    }

    [Fact]
    public async Task A_process_with_no_check_is_not_healthy_before_its_minimum_uptime()
    {
        // A start in the future: no stall of this test can make the uptime pass.
        var view = new InstanceView
        {
            Spec = new(),
            State = new() { Phase = InstancePhase.Starting, StartedBootMs = Libc.BootMs + 3_600_000 },
        };
        var result = new CheckResult();
        using var exited = new CancellationTokenSource();
        var checking = new Checker(null!, global::System.Net.IPAddress.Loopback, TimeProvider.System).RunAsync(
            view,
            it => result = it,
            exited.Token
        );
        await exited.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => checking);
        Assert.Equal(InstancePhase.Starting, StatusRules.Of(view, result, null, hasRegistered: false).Phase);
    }

    [Fact]
    public void One_failed_check_is_tolerated_and_two_are_not()
    {
        var once = new CheckResult().After(null).After("refused");
        Assert.Equal(
            (true, false, true),
            (once.IsHealthy, once.After("refused").IsHealthy, once.After("refused").After(null).IsHealthy)
        );
    }

    [Theory]
    [InlineData("/", "/system.slice/a.service", "/sys/fs/cgroup/cpu,cpuacct/system.slice/a.service")]
    [InlineData("/docker/1", "/docker/1", "/sys/fs/cgroup/cpu,cpuacct")]
    [InlineData("/docker/1", "/docker/2", null)]
    public void The_own_v1_cgroup_is_found_below_the_root_of_its_mount(string root, string own, string? expected)
    {
        string[] mounts =
        [
            "",
            $"31 24 0:27 {root} /sys/fs/cgroup/cpu,cpuacct rw shared:9 - cgroup cgroup rw,cpu,cpuacct",
            "32 24 0:28 / /sys/fs/cgroup/cpuset rw - cgroup cgroup rw,cpuset",
        ];
        Assert.Equal(
            expected,
            CgroupTree.LegacyDirectory("cpu", mounts, ["3:cpuset:/", $"2:cpu,cpuacct:{own}", "0::/"])
        );
    }

    [Fact]
    public void Limits_are_written_in_the_format_of_cgroup_v2()
    {
        var directory = Directory.CreateTempSubdirectory("crux-").FullName;
        string[] files =
        [
            .. "cpu.max memory.max memory.swap.max pids.max".Split(' ').Select(name => Path.Combine(directory, name)),
        ];
        Array.ForEach(files, path => File.WriteAllText(path, ""));
        new Cgroup([directory]).Create(cpuMillis: 1_500, memoryBytes: 1 << 27);
        var written = Array.ConvertAll(files, File.ReadAllText);
        Directory.Delete(directory, recursive: true);
        Assert.Equal(["150000 100000", "134217728", "0", "8192"], written);
    }
}
