using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

/// <summary>Work follows the change. These count plans and bytes, and never time.</summary>
[Trait("Length", "Long")]
public sealed class WorkTests
{
    private static readonly string Padding = new('a', 80);

    [Fact]
    public void One_changed_line_costs_about_the_same_among_a_thousand_services_as_among_ten()
    {
        var (few, many) = (CostOfOneLine(10), CostOfOneLine(1_000));

        Assert.InRange(many.Plans, 1, few.Plans * 3 / 2);
        Assert.InRange(many.Bytes, 1, few.Bytes * 3 / 2);
        Assert.InRange(many.Growth, 1, few.Growth * 3 / 2);
        Assert.InRange(many.Nodes, 1, 2);
    }

    [Fact]
    public void Twenty_changes_of_a_large_list_grow_the_store_by_far_less_than_the_list()
    {
        var flock = Started(3, ListOf(1_000, count: 0));
        var before = flock.Store.SizeBytes;
        for (var round = 1; round <= 20; round++)
            Apply(flock, ListOf(1_000, count: 0, index => index < round ? 1 : 0));

        Assert.InRange(ListOf(1_000, count: 0).Length, 100_000, 140_000);
        Assert.InRange(flock.Store.SizeBytes - before, 0, 10_000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_of_all_services_has_one_check_of_fit_and_a_bounded_number_of_plans_for_each(bool withTable)
    {
        var flock = Started(20, ListOf(1_000, count: 2));
        var (pids, before) = (Pids(flock), flock.Proctor.Work);

        flock.Apply(ListOf(1_000, count: 2, _ => 1), withTable: withTable);
        Settle(flock);
        Assert.Equal(2_000, Pids(flock).Except(pids).Count());
        Assert.Equal(1, flock.Proctor.Work.Trials - before.Trials);
        Assert.InRange(flock.Proctor.Work.Plans - before.Plans, 1_000, 60_000);
    }

    [Fact]
    public void A_flock_at_rest_plans_and_sends_nothing()
    {
        const string Unplaced = "\nrun big1 { exec \"/big\"\nmemory 8GiB }\nrun big2 { exec \"/big\"\nmemory 8GiB }";
        var flock = Started(3, ListOf(10, count: 2) + Unplaced, settles: false);
        var before = (flock.Proctor.Work, flock.SentBytes, flock.Store.Revision);
        flock.Run(600);

        Assert.Equal(before, (flock.Proctor.Work, flock.SentBytes, flock.Store.Revision));
    }

    [Fact]
    public void A_rollout_involves_only_the_nodes_that_run_or_call_the_service()
    {
        var flock = new SimulatedFlock(6);
        flock.Nodes.Take(5).ToList().ForEach(node => node.Calls.Clear());
        flock.Apply("run web1 x2");
        flock.RunUntil("done");
        var before = flock.Nodes.ConvertAll(node => node.SharesTaken);

        flock.Update(2);
        flock.RunUntil("done");
        Assert.Equal(
            ["n1", "n2", "n6"],
            flock.Nodes.Where((node, index) => node.SharesTaken > before[index]).Select(node => node.Name)
        );
    }

    [Fact]
    public void One_list_makes_room_for_another_by_shrinking()
    {
        var flock = new SimulatedFlock(1);
        Apply(flock, "run web1 { memory 256MiB }");
        flock.Apply("run zoo1 x3 {\nexec \"/zoo\"\nmemory 256MiB\n}", name: "zoo");
        flock.Run(10);

        flock.Apply("run web1 { memory 512MiB }");
        flock.Apply("run zoo1 x1 {\nexec \"/zoo\"\nmemory 256MiB\n}", name: "zoo");
        flock.Run(30);
        Assert.Equal(
            ("done", 2, ""),
            (flock.Rollout.State, flock.Rollout.Summary.Number, flock.State.Services[0].RefusedChange)
        );
    }

    // A list without a table goes to the node whole.
    [Fact]
    public void A_node_that_needs_more_documents_than_one_message_holds_gets_them_all()
    {
        var flock = new SimulatedFlock(1);
        for (var list = 0; list < 40; list++)
            flock.Apply(
                $"run s{list} {{ exec \"/s\" }}\n#{new string('a', 250_000)}",
                name: $"l{list}",
                withTable: false
            );
        flock.Run(30);

        Assert.Equal((40, 40), (flock.Nodes[0].Running.Count(), flock.Nodes[0].StartRequests));
    }

    [Fact]
    public void A_node_is_given_no_more_instances_than_it_takes()
    {
        var flock = Started(1, "run web1 x100000", settles: false);

        Assert.Equal((1_000, 99_000), (flock.Serving("web1"), flock.State.Services[0].Unplaced));
    }

    private static string ListOf(int services, int count, Func<int, int>? versionOf = null) =>
        string.Join(
            '\n',
            Enumerable
                .Range(0, services)
                .Select(index =>
                    $"run s{index} x{count} {{ exec \"/v{versionOf?.Invoke(index) ?? 0}\" \"{Padding}\" }}"
                )
        );

    private static List<int> Pids(SimulatedFlock flock) =>
        [.. flock.Nodes.SelectMany(node => node.Running).Select(status => status.Pid)];

    private static SimulatedFlock Started(int nodes, string list, bool settles = true)
    {
        var flock = new SimulatedFlock(nodes);
        flock.Run(2);
        flock.Apply(list);
        if (settles)
            Settle(flock);
        else
            flock.Run(10);
        return flock;
    }

    private static void Apply(SimulatedFlock flock, string list)
    {
        flock.Apply(list);
        Settle(flock);
    }

    private static void Settle(SimulatedFlock flock)
    {
        flock.RunUntil(() =>
            flock.Proctor.Snapshot is var snapshot
            && snapshot.TakenRevision == flock.Proctor.Intent.Revision
            && snapshot.Outcomes.Values.All(outcome => outcome.Rollout?.State == "done")
        );
        flock.Run(3);
    }

    private static (long Plans, long Bytes, long Growth, int Nodes) CostOfOneLine(int services)
    {
        var flock = Started(20, ListOf(services, count: 2));
        var (plans, bytes, size) = (flock.Proctor.Work.Plans, flock.SentBytes, flock.Store.SizeBytes);
        var shares = flock.Nodes.ConvertAll(node => node.SharesTaken);
        Apply(flock, ListOf(services, count: 2, index => index == 7 ? 1 : 0));
        var nodes = flock.Nodes.Where((node, index) => node.SharesTaken > shares[index]).Count();
        return (flock.Proctor.Work.Plans - plans, flock.SentBytes - bytes, flock.Store.SizeBytes - size, nodes);
    }
}
