using Crux.Intent;
using Crux.Placement.Tests.Order;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests;

/// <summary>A plan has only what its command causes, and says what of that will wait.</summary>
public sealed class CausedPlanTests
{
    private const string Promote = "'crux update promote web1'";

    [Fact]
    public void The_rollout_of_production_is_in_no_plan_for_staging_or_for_a_lost_node()
    {
        var flock = AtCanary();
        var staging = new ListBody(SimulatedFlock.Body("run stage1 {\n exec \"/stage\"\n}")) { Name = "staging" };
        var lost = flock.Running("web1").First(it => it.Status.Index == 3).Node.Name;

        Assert.Equal(["start stage1.0"], Steps(flock.Preview(new() { List = staging })));
        Assert.All(
            flock.Preview(new() { LostKey = "name", LostValue = lost }).Services.SelectMany(it => it.Steps),
            step => Assert.Equal((lost, ""), (step.From, step.After))
        );
    }

    [Fact]
    public void At_a_canary_the_same_file_changes_nothing_and_a_scale_only_adds()
    {
        var flock = AtCanary();

        Assert.Empty(Plan(flock, Web(4, "new")).Services);
        Assert.Equal(
            ["start web1.4"],
            Steps(flock.Preview(new() { List = SimulatedFlock.Body(Web(5, "new")), Scaled = "web1" }))
        );
    }

    [Fact]
    public void The_steps_behind_a_canary_wait_for_its_promotion_and_the_plan_is_what_happens()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply(Web(3, "old"));
        flock.RunUntil("done");

        var plan = Plan(flock, Web(3, "new"));
        Assert.Equal(
            ["replace web1.0", $"replace web1.1 after {Promote}", $"replace web1.2 after {Promote}"],
            Steps(plan)
        );
        Assert.Equal(2, plan.Services[0].Waiting);

        flock.Apply(Web(3, "new"));
        flock.Run(60);
        Assert.Equal(
            [0],
            flock
                .Nodes.SelectMany(node => node.Programs)
                .Where(it => it.Program == "/new")
                .Select(it => it.Status.Index)
        );
    }

    [Fact]
    public void A_change_waits_for_the_canary_of_a_service_that_it_comes_after()
    {
        var shop = new Shop { DbLines = "update canary 1" };
        var flock = shop.Start();
        shop = shop with { Db = "/db new" };
        flock.Apply(shop.Text);
        flock.Run(20);

        Assert.Equal(
            ["replace proxy1.0 after 'crux update promote db1'"],
            Steps(Plan(flock, (shop with { Proxy = "/proxy new" }).Text))
        );
    }

    [Fact]
    public void In_a_hold_a_plan_says_so_and_leaves_out_what_the_hold_keeps_back()
    {
        var flock = new SimulatedFlock(5);
        flock.Apply("run web1 x5 apart node");
        flock.Apply("run stage1 where name == \"n1\" {\n exec \"/stage\"\n}", name: "staging");
        flock.Apply("run api1 x5 {\n exec \"/api\"\n}", name: "api");
        flock.Run(30);
        flock.Nodes[3..].ForEach(node => node.PowerOff());
        flock.RunUntil(() => flock.State.Hold is not null);
        var staging = SimulatedFlock.Body(
            "run stage1 where name == \"n1\" {\n exec \"/new\"\n}\nrun fresh1 {\n exec \"/f\"\n}"
        );
        staging.Name = "staging";

        Assert.Equal(
            ["start fresh1.0", "replace stage1.0 after the hold"],
            Steps(flock.Preview(new() { List = staging }))
        );
    }

    [Fact]
    public void An_apply_names_the_failed_job_that_it_runs_again_and_a_scale_does_not()
    {
        var flock = new Shop().Start();
        var changed = new Shop { Job = "/quit new" };
        flock.Nodes.ForEach(node => node.Crashes.Add("job1"));
        flock.Apply(changed.Text);
        flock.Run(20);
        var scaled = SimulatedFlock.Body((changed with { WebCount = 1 }).Text);

        Assert.Equal(["start job1.0"], Steps(Plan(flock, changed.Text)));
        Assert.Equal(["stop web1.1"], Steps(flock.Preview(new() { List = scaled, Scaled = "web1" })));
    }

    private static string Web(int count, string program) =>
        $"run web1 x{count} {{\n exec \"/{program}\"\n update canary 1, all\n}}";

    private static SimulatedFlock AtCanary()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply(Web(4, "old"));
        flock.RunUntil("done");
        flock.Apply(Web(4, "new"));
        flock.Run(30);
        return flock;
    }

    private static PreviewReply Plan(SimulatedFlock flock, string text) =>
        flock.Preview(new() { List = SimulatedFlock.Body(text) });

    private static IEnumerable<string> Steps(PreviewReply plan) =>
        from service in plan.Services
        from step in service.Steps
        select $"{step.Action} {service.Name}.{step.Index}{(step.After.Length > 0 ? $" after {step.After}" : "")}";
}
