using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using static Crux.Placement.Tests.Order.Shop;

namespace Crux.Placement.Tests.Order;

public sealed class RetryTests
{
    // As 'crux scale' stores it.
    private static void Scale(SimulatedFlock flock, Shop shop, bool withTable = true)
    {
        var change = SimulatedFlock.ChangeOf(flock.Proctor.Intent, SimulatedFlock.Body(shop.Text), withTable);
        change.Scaled = "web1";
        if (!change.ChangesNothing(SimulatedFlock.Signatures))
            flock.Commit(change.ToTransaction(allowsStop: false, default).Writes);
        flock.Run(30);
    }

    [Fact]
    public void A_reverted_service_gets_the_count_that_its_failed_list_has_too()
    {
        var flock = new Shop().Start();
        var broken = new Shop { Web = "/crash", WebCount = 4 };
        flock.Apply(broken.Text);
        flock.Run(30);
        Assert.Equal(2, flock.Serving("web1"));

        var plan = flock.Preview(new() { List = SimulatedFlock.Body(broken.Text), Scaled = "web1" });
        Assert.Equal(["start", "start"], Assert.Single(plan.Services).Steps.Select(step => step.Action));
        Scale(flock, broken);
        Assert.Equal((4, "2 reverted"), (flock.Serving("web1"), StateOf(flock, "web1")));
    }

    [Theory]
    [InlineData(6, true, 6)]
    [InlineData(0, true, 0)]
    [InlineData(6, false, 2)]
    public void A_revert_keeps_the_count_of_a_scale_at_its_canary_but_not_that_of_a_file(
        int count,
        bool scales,
        int left
    )
    {
        var shop = new Shop { WebLines = "update canary 1" };
        var flock = shop.Start();
        shop = shop with { Web = "/web new" };
        flock.Apply(shop.Text);
        flock.Run(20);
        shop = shop with { WebCount = count };
        if (scales)
            Scale(flock, shop);
        else
            flock.Apply(shop.Text);
        flock.Run(20);

        Assert.Null(flock.Control("revert"));
        flock.Run(30);
        Assert.Equal((left, "2 reverted"), (flock.Serving("web1"), StateOf(flock, "web1")));
    }

    [Fact]
    public void A_reverted_exclusive_service_is_stopped_and_started()
    {
        var shop = new Shop { WebCount = 1, WebLines = "exclusive" };
        var flock = shop.Start();
        shop = shop with { Web = "/crash" };
        flock.Apply(shop.Text);
        flock.RunUntil(() => StateOf(flock, "web1") == "2 reverted");

        foreach (var count in new[] { 0, 1 })
        {
            Scale(flock, shop with { WebCount = count });
            Assert.Equal((count, "2 reverted"), (flock.Serving("web1"), StateOf(flock, "web1")));
        }
    }

    [Fact]
    public void The_same_list_runs_a_failed_job_again_and_scaling_does_not()
    {
        var flock = new Shop().Start();
        var changed = new Shop { Job = "/quit new", Web = "/web new" };
        flock.Nodes.ForEach(node => node.Crashes.Add("job1"));
        flock.Apply(changed.Text);
        flock.Run(20);
        flock.Nodes.ForEach(node => node.Crashes.Clear());

        changed = changed with { WebCount = 3 };
        Scale(flock, changed);
        Assert.Equal((2, "2 stalled", 3), (JobOf(flock).Runs.Count, StateOf(flock, "web1"), flock.Serving("web1")));

        flock.Apply(changed.Text);
        flock.RunUntil(() => StateOf(flock, "web1") == "2 done");
        Assert.Equal((3, "apply"), (JobOf(flock).Runs.Count, JobOf(flock).Runs[0].Cause));

        var revision = flock.Proctor.Intent.Lists["shop"].Revision;
        flock.Apply(changed.Text);
        Assert.Equal(revision, flock.Proctor.Intent.Lists["shop"].Revision);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Scaling_leaves_another_service_reverted_and_the_next_apply_tries_it_again(bool withTable)
    {
        var flock = new Shop().Start();
        var broken = new Shop { Db = "/crash" };
        flock.Apply(broken.Text);
        flock.Run(30);
        var pids = flock.Pids("db1");

        Scale(flock, broken with { WebCount = 4 }, withTable);
        Assert.Equal(4, flock.Serving("web1"));
        Scale(flock, broken with { WebCount = 0 }, withTable);
        Assert.Equal((0, "2 reverted"), (flock.Serving("web1"), StateOf(flock, "db1")));
        Assert.Equal(pids, flock.Pids("db1"));

        flock.Apply((broken with { WebCount = 0 }).Text);
        flock.Run(30);
        Assert.Equal("3 reverted", StateOf(flock, "db1"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_reverted_service_is_scaled_stopped_and_started_in_the_version_that_works(bool withTable)
    {
        var flock = new Shop().Start();
        var broken = new Shop { Web = "/crash" };
        flock.Apply(broken.Text);
        flock.Run(30);

        foreach (var count in new[] { 4, 0, 3 })
        {
            Scale(flock, broken with { WebCount = count }, withTable);
            Assert.Equal((count, "2 reverted"), (flock.Serving("web1"), StateOf(flock, "web1")));
        }
        flock.ReplaceProctor();
        flock.Apply((broken with { WebCount = 3, Web = "/crash again" }).Text);
        flock.Run(60);

        Assert.Equal((3, "3 reverted"), (flock.Serving("web1"), StateOf(flock, "web1")));
    }

    [Theory]
    [InlineData("volume data", 0, false)]
    [InlineData("volume data", 2, true)]
    [InlineData("exclusive", 2, true)]
    public void A_reverted_service_gets_no_count_that_only_its_new_statement_allows(
        string line,
        int count,
        bool refuses
    )
    {
        var flock = new Shop { WebCount = 1, WebLines = line }.Start();
        var broken = new Shop
        {
            WebCount = 1,
            WebLines = line,
            Web = "/crash",
        };
        flock.Apply(broken.Text);
        flock.RunUntil(() => StateOf(flock, "web1") == "2 reverted");

        var body = SimulatedFlock.Body((broken with { WebCount = count, WebLines = "" }).Text);
        var next = SimulatedFlock.ChangeOf(flock.Proctor.Intent, body).List!.Services.Single(it => it.Name == "web1");
        var refusal = Retries.FindScaleRefusal(flock.Proctor.Snapshot.Situation.Catalog.Services["web1"], next);

        Assert.Equal(refuses, refusal is not null);
    }

    [Fact]
    public void Applying_one_service_leaves_another_reverted()
    {
        var flock = new Shop().Start();
        var broken = new Shop { Proxy = "/crash" };
        flock.Apply(broken.Text);
        flock.Run(30);

        var change = SimulatedFlock.ChangeOf(
            flock.Proctor.Intent,
            SimulatedFlock.Body((broken with { Web = "/web new" }).Text)
        );
        change.Only = ["web1"];
        flock.Commit(change.ToTransaction(allowsStop: false, default).Writes);
        flock.Run(60);

        Assert.Equal(("2 done", "2 reverted"), (StateOf(flock, "web1"), StateOf(flock, "proxy1")));
    }

    [Fact]
    public void A_service_is_scaled_and_stopped_while_one_that_it_comes_after_is_at_its_canary()
    {
        var shop = new Shop { DbLines = "update canary 1" };
        var flock = shop.Start();
        shop = shop with { Db = "/db new" };
        flock.Apply(shop.Text);
        flock.Run(20);

        Scale(flock, shop with { WebCount = 4 });
        Assert.Equal(4, flock.Serving("web1"));
        Scale(flock, shop with { WebCount = 0 });

        Assert.Equal(0, flock.Serving("web1"));
        Assert.Contains("crux update promote db1", RolloutOf(flock, "db1").WaitsFor, StringComparison.Ordinal);
    }
}
