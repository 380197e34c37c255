using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Kernel;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What the kernel does to an instance reaches its status.</summary>
public sealed class KernelTests
{
    [Theory]
    [InlineData(
        "memory.events",
        "max 40\noom 3\noom_kill 2\noom_group_kill 1\n",
        "nr_throttled 9\nthrottled_usec 7000\n"
    )]
    [InlineData(
        "memory.oom_control",
        "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n",
        "nr_throttled 9\nthrottled_time 7000000\n"
    )]
    public void Counters_are_read_from_cgroups_of_both_versions(string memoryFile, string memory, string cpu)
    {
        var folder = Directory.CreateTempSubdirectory("crux-picket");
        foreach (
            var (name, text) in new[]
            {
                (memoryFile, memory),
                ("cpu.stat", cpu),
                ("pids.events", "max 5\n"),
                ("pids.max", "8192\n"),
            }
        )
            File.WriteAllText(Path.Combine(folder.FullName, name), text);
        var counts = new Cgroup([folder.FullName]).ReadCounts();
        folder.Delete(recursive: true);
        Assert.Equal(new KernelCounts(2, 5, 7000), counts);
    }

    [Fact]
    public void Counters_that_keep_growing_change_the_status_only_when_that_begins_and_ends()
    {
        var history = new KernelHistory(isAdopted: false);
        var statuses = Enumerable
            .Range(0, 2000)
            .Select(second =>
            {
                var count = Math.Min(second, 1000);
                return Describe(Update(history, new(), new(count, count, count * 500_000L), second));
            });
        Assert.Equal(
            ["", "OomKill! ForkRefused!", "OomKill! ForkRefused! Throttled!", "OomKill ForkRefused Throttled"],
            statuses.Distinct()
        );
    }

    [Fact]
    public void Short_or_slight_throttling_is_only_counted()
    {
        var history = new KernelHistory(isAdopted: false);
        foreach (var second in Enumerable.Range(0, 60))
            Assert.Empty(
                Update(history, new(), new(0, 0, (Math.Min(second, 5) * 900_000L) + (second * 100_000L)), second)
            );
        Assert.Equal(10_400_000, history.Total.ThrottledMicroseconds);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(0)]
    public void Counts_add_up_across_runs_whether_or_not_the_launcher_records_them(int recorded)
    {
        var history = new KernelHistory(isAdopted: true);
        Assert.Equal([new KernelAction()], Update(history, new() { Runs = 1 }, new(2, 0, 0), 1));
        Assert.Equal("OomKill", Describe(Update(history, new() { Runs = 1, OomKills = recorded }, default, 2)));
        Assert.Equal("OomKill!", Describe(Update(history, new() { Runs = 2, OomKills = recorded }, new(1, 0, 0), 3)));
        Assert.Equal(3, history.Total.OomKills);
    }

    [Fact]
    public async Task A_killed_child_a_refused_fork_and_throttling_are_reported_while_the_instance_serves()
    {
        Assert.SkipUnless(CgroupTree.Find().Limits, "It needs cgroups.");
        await using var lab = await PicketLab.StartAsync();
        const string Hungry = "dd if=/dev/zero of=/dev/null bs=64M count=1";
        await lab.RunAsync(Script("busy", "while :; do :; done").With(it => it.CpuMillis = 20));
        var parent = await lab.RunAsync(Script("parent", $"{Hungry}; sleep 600").With(it => it.MemoryBytes = 16 << 20));
        var ended = await lab.RunAsync(
            Once("ended", $"{Hungry}; exit 3").With(it => it.MemoryBytes = 16 << 20),
            InstancePhase.Failed
        );
        Assert.Equal("exit code 3, after one of its processes was killed: out of memory", ended.LastExit);

        await lab.RunAsync(Sleeper("forker"));
        var cgroups = new InstanceFolder(lab.FolderOf("forker")).ReadState().Cgroups;
        Assert.Contains(cgroups, path => Cgroup.TryWrite($"{path}/pids.max", "4"));
        await lab.ShellAsync("forker", "for i in 1 2 3 4 5; do sleep 1 & done");

        (string Id, string Actions)[] expected =
        [
            ("parent", "OomKill!"),
            ("ended", "OomKill!"),
            ("forker", "ForkRefused!"),
            ("busy", "Throttled!"),
        ];
        foreach (var (id, actions) in expected)
            await lab.WhenAsync(id, status => Describe(status.KernelActions) == actions);
        Assert.Equal(parent.Pid, (await lab.WhenAsync("parent", InstancePhase.Serving)).Pid);
        Assert.Equal(1, lab.Picket.KernelTotals["ended"].OomKills);
    }

    private static List<KernelAction> Update(
        KernelHistory history,
        InstanceState state,
        KernelCounts live,
        int second
    ) => history.Update(state, live, Instant.Zero + TimeSpan.FromSeconds(second), second * 1000L);

    private static string Describe(IEnumerable<KernelAction> actions) =>
        string.Join(' ', actions.Select(it => $"{it.Kind}{(it.Recent ? "!" : "")}"));
}
