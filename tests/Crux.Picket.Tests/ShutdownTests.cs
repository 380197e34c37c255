using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>The order of stops when the machine shuts down, and stops of a suspended process.</summary>
public sealed class ShutdownTests
{
    private const int SigStop = 19;

    [Fact]
    public async Task A_shutdown_stops_what_started_last_first_and_agents_last()
    {
        await using var lab = await StartAsync();
        // The earlier one should stop, the longer it takes, so stops at the same time would end in the opposite order.
        InstanceSpec[] specs =
        [
            Slow("web", "0.6", "db1"),
            Slow("db", "0.4"),
            Slow("agent", "0.2", "net1"),
            Slow("net", "0"),
        ];
        specs[2].PerNode = specs[3].PerNode = true;
        foreach (var spec in specs)
        {
            await lab.Picket.StartAsync(spec, [], Cancel);
            await UntilAsync(async () => await lab.LogAsync(spec.Id) == "ready\n", "the trap");
        }
        await LauncherHost.ShutDownAsync(lab.LauncherFolder, Cancel);
        var ended = specs.OrderBy(
            spec => File.ReadAllText(Path.Combine(lab.FolderOf(spec.Id), "work", "ended")),
            StringComparer.Ordinal
        );
        Assert.Equal(["web", "db", "agent", "net"], ended.Select(spec => spec.Id));

        static InstanceSpec Slow(string id, string seconds, params string[] after) =>
            Named(
                Script(id, $"trap 'sleep {seconds}; date +%s%N >ended; exit' TERM; echo ready; sleep 600 & wait"),
                after
            );
    }

    [Fact]
    public void An_agent_stops_before_what_it_is_after_and_nothing_waits_beyond_the_limit()
    {
        var (web, db) = (Named(Sleeper("web")), Named(Sleeper("db")));
        var agent = Named(Sleeper("agent"), "db1").With(it => (it.PerNode, it.StopWithinMs) = (true, 50_000));
        static string Due(long elapsedMs, params InstanceSpec[] running) =>
            string.Join(' ', ShutdownOrder.Due(running, elapsedMs).Select(it => it.Id));

        Assert.Equal(["web", "agent", "db"], [Due(0, web, agent, db), Due(0, agent, db), Due(0, db)]);
        Assert.Equal("web agent", Due(ShutdownOrder.LimitMs - agent.StopWithinMs, web, agent, db));
        Assert.Equal("web agent db", Due(ShutdownOrder.LimitMs - db.StopWithinMs, web, agent, db));
        Assert.Equal("a b", Due(0, Named(Sleeper("a"), "b1"), Named(Sleeper("b"), "a1")));
    }

    [Fact]
    public async Task A_suspended_process_gets_to_handle_its_stop_signal()
    {
        await using var lab = await StartAsync();
        var status = await lab.RunAsync(Script("a", "trap 'kill $!; wait; exit 0' TERM; sleep 600 & echo ready; wait"));
        await UntilAsync(async () => await lab.LogAsync("a") == "ready\n", "the trap");
        Libc.Kill(-status.Pid, SigStop);
        Assert.Equal("exit code 0", (await lab.StopAsync("a")).LastExit);
    }

    private static InstanceSpec Named(InstanceSpec spec, params string[] after)
    {
        spec.Instance = $"{spec.Id}1_0";
        spec.After.AddRange(after);
        return spec;
    }
}
