namespace Crux.Ingress.Tests.Addresses;

public sealed class AddressMachineTests
{
    private readonly SimulatedNetwork _network = new(nodes: 3);

    private SimulatedNode Holder => Assert.Single(_network.Holders);

    [Fact]
    public void Another_node_serves_soon_after_a_power_cut_and_keeps_the_address_when_the_first_returns()
    {
        var first = Settle();
        _network.PowerOff(first);
        _network.Run(5);
        Assert.InRange(_network.Outage.TotalSeconds, 0.9, 1.3);

        _network.Start(first);
        AssertQuiet(30);
        Assert.NotEqual(first, Holder);
    }

    [Fact]
    public void A_hung_holder_is_replaced_although_its_kernel_answers_and_gives_way_when_it_wakes()
    {
        var first = Settle();
        first.IsHung = true;
        _network.Run(2);
        Assert.InRange(_network.Outage.TotalSeconds, 0.9, 1.3);

        first.IsHung = false;
        first.LastRequest = _network.Now;
        AssertQuiet(10);
        Assert.NotEqual(first, Holder);
    }

    [Fact]
    public void A_drain_moves_the_address_without_a_gap_and_the_last_node_keeps_it_all_the_same()
    {
        var first = Settle();
        first.IsDraining = true;
        _network.Run(0.5);
        Assert.Equal((1, TimeSpan.Zero), (_network.Moves, _network.Outage));
        Assert.NotEqual(first, Holder);

        _network.Nodes.ForEach(node => node.IsDraining = true);
        AssertQuiet(30);
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void After_a_partition_the_node_that_has_the_clients_stays(int cutOff)
    {
        Settle();
        _network.Nodes[cutOff].Part = 1;
        _network.Run(5);
        Assert.Equal(2, _network.Holders.Count);
        var serving = _network.Cached;

        _network.Nodes[cutOff].Part = 0;
        _network.Run(10);
        Assert.Equal(serving, Holder);
        Assert.True(_network.IsServed);
        Assert.InRange(_network.Outage.TotalSeconds, 0, 0.5);
    }

    [Fact]
    public void A_new_gateway_and_a_stall_of_all_nodes_move_nothing()
    {
        var first = Settle();
        _network.Start(first);
        AssertQuiet(30);

        _network.Nodes.ForEach(node => node.IsHung = true);
        _network.Run(3);
        _network.Nodes.ForEach(node => node.IsHung = node == first);
        _network.Run(0.3);
        first.IsHung = false;
        AssertQuiet(10);
    }

    [Fact]
    public void A_holder_without_a_leader_is_relieved_after_a_while_unless_all_have_none()
    {
        var first = Settle();
        foreach (var hasLeader in (bool[])[false, true])
        {
            foreach (var node in _network.Nodes.OrderBy(node => node == first == hasLeader))
            {
                node.HasLeader = hasLeader;
                AssertQuiet(2);
            }
            AssertQuiet(30);
        }

        first.HasLeader = false;
        AssertQuiet(15);
        _network.Run(10);
        Assert.Equal((1, TimeSpan.Zero), (_network.Moves, _network.Outage));
    }

    [Fact]
    public void An_address_that_another_machine_has_had_is_not_taken_until_the_list_changes()
    {
        var absent = _network.Nodes[2];
        _network.PowerOff(absent);
        _network.HasStranger = true;
        _network.Run(20);
        Assert.Equal(0, _network.Moves);

        // No gateway that runs now has seen the other machine.
        _network.HasStranger = false;
        _network.Nodes.ForEach(_network.Start);
        _network.Run(60);
        Assert.Equal(0, _network.Moves);
        Assert.All(_network.Nodes, node => Assert.Equal("a MAC", node.Machine!.Stranger));

        _network.ListRevision++;
        Settle();
        Assert.All(_network.Nodes, node => Assert.Null(node.Machine!.Stranger ?? node.Machine.Obstacle));
    }

    [Fact]
    public void A_gateway_remembers_another_machine_while_group_info_is_away()
    {
        _network.Nodes.ForEach(node => node.HasLeader = false);
        _network.HasStranger = true;
        _network.Run(20);
        _network.HasStranger = false;
        _network.Run(20);
        Assert.Empty(_network.Holders);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_holder_that_the_others_have_never_heard_is_no_stranger(bool hasLeaderAtTheEnd)
    {
        // The others probe, and record its MAC, before it can tell group info that it holds the address.
        var (first, others) = (_network.Nodes[0], _network.Nodes[1..]);
        first.HasLeader = false;
        others.ForEach(_network.PowerOff);
        Settle();
        others.ForEach(node => node.HasFirewall = true);
        others.ForEach(_network.Start);
        _network.Run(10);
        first.HasLeader = true;
        _network.Run(1);

        _network.ListRevision++;
        _network.PowerOff(first);
        _network.Run(0.1);
        others.ForEach(node => node.HasLeader = hasLeaderAtTheEnd);
        others.ForEach(_network.Start);
        _network.Run(10);
        Assert.True(_network.IsServed);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_firewall_that_drops_the_messages_is_noticed_and_makes_no_second_holder(bool isAtHolder)
    {
        var first = Settle();
        var other = _network.Nodes.First(node => node != first);
        (isAtHolder ? first : other).HasFirewall = true;
        _network.Start(other);

        AssertQuiet(30);
        Assert.Equal(first, Holder);
        Assert.NotNull(other.Machine!.Obstacle);
    }

    [Fact]
    public void The_loss_of_a_tenth_of_the_messages_moves_nothing_in_ten_minutes()
    {
        Settle();
        _network.Loss = 0.1;
        AssertQuiet(600);
    }

    [Fact]
    public void Under_random_faults_the_client_is_served_whenever_a_node_can_serve_and_healing_leaves_one_holder()
    {
        var seeds = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? 1_000 : 60;
        for (var seed = 0; seed < seeds; seed++)
            RunFaults(seed);
    }

    private static void RunFaults(int seed)
    {
        var random = new Random(seed);
        var network = new SimulatedNetwork(random.Next(1, 6), seed);
        for (var round = 0; round < 6; round++)
        {
            // Faults follow each other at once, or in the middle of what the last one has set off.
            for (var faults = random.Next(1, 5); faults > 0; faults--)
            {
                var chosen = random.Next(2) == 0 ? network.Cached : null;
                Disturb(network, chosen ?? network.Nodes[random.Next(network.Nodes.Count)], random);
                network.Run(random.NextDouble() * 3);
            }
            network.Loss = 0;
            network.Run(15);
            network.Run(10);
            var canServe = network.Nodes.Exists(node => node is { Runs: true, CanHold: true, MeetsClient: true });
            // A node that can send but not receive draws the client away with each of its rare announcements.
            var allowed = TimeSpan.FromSeconds(0.5) * network.Holders.Count(node => node.IsDeaf);
            Assert.True(
                network.Outage <= allowed || !canServe,
                $"Seed {seed}, round {round}: an outage of {network.Outage}.\n{string.Join('\n', network.Nodes)}"
            );
        }

        foreach (var node in network.Nodes)
            Heal(network, node);
        network.Run(15);
        network.Run(15);
        Assert.True(
            network is { Holders: [var holder], Moves: 0, Outage.Ticks: 0 } && holder == network.Cached,
            $"Seed {seed}: {network.Holders.Count} holders, {network.Moves} moves, and an outage of {network.Outage}."
        );
    }

    private static void Disturb(SimulatedNetwork network, SimulatedNode node, Random random)
    {
        Action[] faults =
        [
            () => network.PowerOff(node),
            () => network.Start(node),
            () => node.IsHung = !node.IsHung,
            () => node.CanHold = !node.CanHold,
            () => node.IsDraining = !node.IsDraining,
            () => node.HasLeader = !node.HasLeader,
            () => node.IsDeaf = !node.IsDeaf,
            () => node.IsMute = !node.IsMute,
            () => node.Part = random.Next(3),
            () => network.Nodes.ForEach(each => each.Part = random.Next(2)),
            () => network.Loss = random.NextDouble(),
            () => network.ListRevision++,
            () => Heal(network, node),
        ];
        faults[random.Next(faults.Length)]();
    }

    private static void Heal(SimulatedNetwork network, SimulatedNode node)
    {
        if (node.Machine is null)
            network.Start(node);
        node.IsHung = node.IsDeaf = node.IsMute = node.IsDraining = false;
        node.CanHold = node.HasLeader = true;
        node.Part = 0;
    }

    private SimulatedNode Settle()
    {
        _network.Run(10);
        Assert.Equal(1, _network.Moves);
        return Holder;
    }

    private void AssertQuiet(double seconds)
    {
        _network.Run(seconds);
        Assert.Equal((0, TimeSpan.Zero), (_network.Moves, _network.Outage));
    }
}
