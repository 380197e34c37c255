using System.Text.Json;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Monitoring;

/// <summary>The dashboard and the CLI say the same of a drain, a lost node and a service that crashes.</summary>
[Trait("Length", "Long")]
public sealed class NodePageTests
{
    private const string Movable = """
        ingress on all {
          address "10.77.0.100"
        }
        run agent1 on all { exec "/bin/sleep" "7201" }
        run db1 { exec "/bin/sleep" "7202"
          volume data }

        """;

    [Fact]
    public async Task A_node_is_draining_until_it_can_be_switched_off()
    {
        await using var site = await BrowsedFlock.StartAsync(3);
        var (flock, dashboard) = await site.OpenAsync(Movable);
        var node = (await flock.PsAsync("db1"))[0].Node;
        var tied = $$"""
            run web1 x3 apart node { exec "/bin/sleep" "7203" }
            run pin1 where name == "{{node}}" { exec "/bin/sleep" "7204" }
            """;
        await flock.CruxAsync("apply", flock.Write("tied.khan", tied), "--wait");
        await dashboard.ShowsAsync(@"Shared address 10.77.0.100 held by node\d; standby node\d, node\d");
        await DashboardRun.LookAsync(dashboard.Page, "flock");

        await dashboard.OpenAsync($"flock/{node}", "Drain Rack");
        await dashboard.ChooseAsync("Drain");
        const string Staying =
            @"agent1.\d:? it stops only after db1 has left db1.0:? its volume is on the node.* pin1.0:? no other node can take it: where name .* web1.\d:? no other node can take it: apart node";
        await dashboard.ShowsAsync($"No instance would change.*the drain can't finish: {Staying}");
        Assert.Matches(Staying, DashboardRun.Flatten(await flock.CruxAsync(1, "whatif", "drain", node)));
        await DashboardRun.LookAsync(dashboard.Page, "drain-plan");
        await dashboard.ConfirmAsync("Drain", $"{node} is draining");
        await dashboard.ShowsAsync(
            $"{node} is draining. 4 instances left.*Don't switch it off yet.*It waits for: {Staying}"
        );
        Assert.Contains($"Draining: {node} (4 instances left)", await flock.CruxAsync("ps"));
        await DashboardRun.LookAsync(dashboard.Page, "draining");

        // The plan changes while the dialog is open.
        await dashboard.ChooseAsync("Drain");
        await dashboard.Page.ClickAsync("dialog input");
        await dashboard.ShowsAsync(
            $@"move db1.0 from {node} to another node.*can't finish: agent1.\d: it stops only after pin1"
        );
        await flock.CruxAsync("delete", "tied", "--wait");
        await dashboard.ChooseAsync("Drain");
        await dashboard.ShowsAsync($@"has changed since this plan.*stop agent1.\d on {node}");
        await dashboard.ConfirmAsync("Drain", $"{node} is draining");
        await dashboard.ShowsAsync($"{node} is drained.*It can be switched off.*Crux runs no instance here");
        Assert.Contains($"Drained: {node}.", await flock.CruxAsync("ps"));
        await flock.CruxAsync("node", "drain", node, "--wait");

        var holder = (await flock.JsonAsync("ingress"))
            .GetProperty("addresses")[0]
            .GetProperty("holders")[0]
            .GetString();
        Assert.NotEqual(node, holder);
        await dashboard.OpenAsync("ingress", $"Shared addresses.*10.77.0.100 {holder} node");
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    public async Task A_lost_node_is_shown_with_what_it_ran_and_its_warnings_end_when_it_returns()
    {
        await using var site = await BrowsedFlock.StartAsync(3);
        var (flock, dashboard) = await site.OpenAsync(
            """
            ingress on all
            run web1 x3 apart node {
              exec "/usr/bin/python3" "-u" "-m" "http.server" "${port.http}"
              port http
              check tcp on http
              route "http://shop.internal" to http
            }
            """
        );
        await dashboard.OpenAsync("services/web1", @"web1.\d node3 Serving HTTP");

        await flock.PowerOffAsync(flock.Nodes[2]);
        await dashboard.ShowsAsync(
            "node3 is lost, so what it recorded is missing.*Node lost 1.*node3 can't be reached"
        );
        Assert.Contains("node3 is lost, so what it recorded is missing", await flock.CruxAsync("events"));
        await DashboardRun.LookAsync(dashboard.Page, "lost-service");
        await dashboard.OpenAsync("ingress", @"The counts leave out what node3 has served.*node3 \S+ .*lost");
        await dashboard.OpenAsync(
            "flock/node3",
            @"node3 is lost.*What it ran.*web1_0 web1 \w+ \d+, [\d:]+ left it is no longer expected here"
        );
        await DashboardRun.LookAsync(dashboard.Page, "lost-node");
        await dashboard.OpenAsync("services", "web1 degraded 2 of 3");
        Assert.Matches("web1 +degraded +2/3", await flock.CruxAsync("health"));
        await dashboard.OpenAsync("flock/node3", "node3 is lost");

        RunningFlock.Start(flock.Nodes[2]);
        await dashboard.ShowsAsync(@"^(?!.*is lost).*web1.\d serving");
        await dashboard.OpenAsync("services/web1", @"web1.\d node3 Serving HTTP");
        await flock.PowerOffAsync(flock.Nodes[2]);
        await dashboard.ShowsAsync("node3 can't be reached");
        RunningFlock.Start(flock.Nodes[2]);
        await dashboard.ShowsAsync("^(?!.*(can't be reached, so|is lost)).*Ready 3 of 3.*Readings may be missing");
        await dashboard.OpenAsync("flock/node9", "Not found. No node is called node9");
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    public async Task A_service_that_crashes_has_one_state_and_is_not_missed_on_the_nodes_that_it_left()
    {
        await using var site = await BrowsedFlock.StartAsync(3);
        var (flock, dashboard) = await site.OpenAsync("""run flaky1 { exec "/bin/sh" "-c" "sleep 7205; exit 3" }""");
        var visited = new HashSet<string>();
        for (var last = 0; ; )
        {
            var instance = await WhenServingAsync(flock, unless: last);
            visited.Add(instance.Node);
            if (visited.Count == 3 && instance.Restarts == 3)
                break;
            last = instance.Pid!.Value;
            await new OperatorShell(flock, flock.Asked, "/").RunAsync($"kill -9 {last}");
        }

        await dashboard.ShowsAsync("1 in trouble.*flaky1 has 1 of 1 serving.*since repeated crashes");
        await dashboard.OpenAsync("services", "flaky1 crashing 1 of 1");
        await dashboard.OpenAsync("lists", "shop in trouble flaky1");
        await dashboard.OpenAsync("services/flaky1", "State crashing");
        Assert.Contains("flaky1 has served for under a minute since repeated crashes", await flock.CruxAsync("ps"));
        Assert.Matches("flaky1 +crashing +1/1", await flock.CruxAsync("health"));

        // From now on, all time counts as up.
        var before = await HealthAsync(flock);
        await dashboard.ShowsAsync(@"Availability, last hour [\d.]+%");
        var after = await HealthAsync(flock);
        Assert.Equal(1, after.GetProperty("expected").GetInt32());
        Assert.Equal(before.GetProperty("downSeconds").GetDouble(), after.GetProperty("downSeconds").GetDouble());
        Assert.Equal(
            ["left", "left", "up"],
            (await flock.JsonAsync("health", "flaky1"))
                .GetProperty("lines")
                .EnumerateArray()
                .Where(it => it.GetProperty("node").GetString() != "(no node)")
                .Select(it => it.GetProperty("state").GetString())
                .Order()
        );
        await DashboardRun.LookAsync(dashboard.Page, "crashing");
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    public async Task Instances_are_counted_alike_after_a_shutdown_and_are_unknown_without_a_majority()
    {
        await using var site = await BrowsedFlock.StartAsync(3);
        var (flock, dashboard) = await site.OpenAsync(
            """
            run agent1 on all { exec "/bin/sleep" "7206" }
            run web1 x3 where name == "node1" { exec "/bin/sleep" "7207" }
            """
        );
        await dashboard.OpenAsync("services", "agent1 healthy 3 of 3.*web1 healthy 3 of 3");
        Assert.Matches("(?s)agent1 +up +3/3.*web1 +up +3/3", await flock.CruxAsync("health"));

        flock.Nodes[2].Process.Signal(LabSignal.Terminate);
        await dashboard.OpenAsync("services/agent1", "State healthy.*Ready 2 of 2.*Node lost 0 Node shut down 1");
        await flock.UntilAsync(["health", "--node", "node3"], text => text.Contains("no longer expected"));
        var before = await HealthAsync(flock);
        Assert.Matches("agent1 +up +2/2", await flock.CruxAsync("health"));
        var after = await HealthAsync(flock);
        Assert.Equal(before.GetProperty("downSeconds").GetDouble(), after.GetProperty("downSeconds").GetDouble());

        // A node that says goodbye hands its vote on, so all three must vote again first.
        RunningFlock.Start(flock.Nodes[2]);
        await dashboard.ShowsAsync("Ready 3 of 3");
        await flock.PowerOffAsync(flock.Nodes[1], flock.Nodes[2]);
        await dashboard.OpenAsync("services", "Only one node's instances are known.*web1 unknown –");
        await dashboard.OpenAsync("services/web1", "State unknown");
        await flock.UntilAsync(["health"], text => DashboardRun.Flatten(text).Contains("web1 unknown ?/3"));
        Assert.Empty(dashboard.Errors);
    }

    private static async Task<JsonElement> HealthAsync(RunningFlock flock) =>
        (await flock.JsonAsync("health", "--since", "1h")).GetProperty("lines")[0];

    private static async Task<ShownInstance> WhenServingAsync(RunningFlock flock, int unless)
    {
        await flock.WhenJsonAsync(["ps", "flaky1"], ps =>
            ps.GetProperty("instances").EnumerateArray().ToList() is [var only]
            && only.GetProperty("state").GetString() == "serving"
            && only.GetProperty("pid").GetInt32() != unless
        );
        return (await flock.PsAsync("flaky1"))[0];
    }
}
