using Crux.Machines.Flock.Election.Fenced;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>Voters that end in order, and come back.</summary>
public sealed class LeavingVoterStories
{
    [Fact]
    public void A_leader_that_leaves_hands_over_at_once()
    {
        var net = ElectionNet.Founded(6, 5, out _);
        net.Run(TimeSpan.FromSeconds(1.5));
        var leader = net.Leader!;
        net.Do(leader, machine => machine.Leave(leader.ClockAt(net.Now), net.Nodes[3].Self.Id));
        Assert.False(leader.IsFenced(net.Now));
        net.Crash(leader);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromMilliseconds(100)), net.Describe());
        Assert.Same(net.Nodes[3], net.Leader);
    }

    /// <summary>Its goodbye frees the voters at once.</summary>
    [Fact]
    public void A_leader_that_leaves_while_it_stands_again_has_no_lease_any_more()
    {
        var net = ElectionNet.Founded(6, 5, out _);
        var leader = net.Leader!;
        net.Do(leader, machine => machine.StandAgain(leader.ClockAt(net.Now)));
        Assert.True(leader.IsFenced(net.Now));

        net.Do(leader, machine => machine.Leave(leader.ClockAt(net.Now), net.Nodes[3].Self.Id));

        Assert.False(leader.IsFenced(net.Now));
    }

    [Fact]
    public void The_last_but_one_voter_that_leaves_in_order_leaves_a_leader_behind()
    {
        var net = ElectionNet.Founded(8, 2, out _);
        var (leader, other) = (net.Leader!, net.Nodes[1]);
        net.Run(TimeSpan.FromSeconds(2));
        net.Do(other, machine => machine.Leave(other.ClockAt(net.Now), default));
        net.Run(TimeSpan.FromMilliseconds(10));
        net.Crash(other);
        Assert.Contains(other.Self.Id, leader.Machine!.Leaving);
        Assert.True(net.TryChange([leader.Self]));
        net.Run(TimeSpan.FromSeconds(20));
        Assert.Same(leader, net.Leader);
        Assert.Empty(net.Breaches);
    }

    [Fact]
    public void Two_voters_that_leave_together_and_start_elsewhere_find_no_second_leader()
    {
        var net = ElectionNet.Founded(15, 3, out _);
        net.Run(TimeSpan.FromSeconds(2));
        var leader = net.Leader!;
        var others = net.Nodes.Where(node => node != leader).ToList();
        others.ForEach(net.Leave);
        net.Run(TimeSpan.FromMilliseconds(10));
        net.TryChange([leader.Self, others[1].Self]);
        net.Run(TimeSpan.FromMilliseconds(500));
        net.TryChange([leader.Self]);
        others.ForEach(other => other.Island = 1);
        net.Run(TimeSpan.FromMilliseconds(10));
        others.ForEach(net.Boot);
        net.Run(TimeSpan.FromSeconds(10));
        Assert.Contains(net.Leader, others);
        Assert.Empty(net.Breaches);
    }

    [Fact]
    public void Two_that_are_restarted_in_turn_never_lead_in_one_term()
    {
        var net = ElectionNet.Founded(16, 2, out _);
        net.Run(TimeSpan.FromSeconds(2));
        var (leader, other) = (net.Leader!, net.Nodes[1]);
        net.Leave(other);
        net.Run(TimeSpan.FromMilliseconds(10));
        Assert.True(net.TryChange([leader.Self]));
        net.Run(TimeSpan.FromSeconds(1));
        net.Boot(other);
        // Before it has heard that it votes no more.
        net.Leave(leader);
        net.Boot(leader);
        net.Run(TimeSpan.FromSeconds(10));
        Assert.Same(leader, net.Leader);
        Assert.Empty(net.Breaches);
    }

    /// <summary>Found by seed 910 of the chaos in <see cref="FencedElectionStories"/>, where all clocks are off: nobody led, for ever.</summary>
    [Fact]
    public void A_voter_that_never_heard_of_its_lineage_helps_to_elect_in_it()
    {
        var net = new ElectionNet(17, 3);
        net.Nodes[2].Island = 1;
        net.Found(net.Nodes[0], net.Nodes);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(1)));
        net.Run(TimeSpan.FromMilliseconds(20));
        net.Leave(net.Nodes[1]);
        Assert.True(net.TryChange([net.Nodes[0].Self, net.Nodes[2].Self]));
        net.Run(TimeSpan.FromMilliseconds(20));
        net.Crash(net.Nodes[0]);
        net.Nodes[2].Island = 0;
        net.Boot(net.Nodes[0]);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(15)), net.Describe());
        Assert.Equal(net.Nodes[0].Disk.Lineage, net.Nodes[2].Disk.Lineage);
    }

    [Fact]
    public void A_vote_that_was_left_once_elects_nobody_again()
    {
        var net = new ElectionNet(21, 3);
        var (one, two, three) = (net.Nodes[0], net.Nodes[1], net.Nodes[2]);
        net.Found(one, one, two);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(1)));
        net.Run(TimeSpan.FromSeconds(2));
        // A rolling restart of two: the first hands over to the second and comes back.
        net.Leave(one);
        Assert.True(net.RunUntil(() => net.Leader == two, TimeSpan.FromSeconds(2)), net.Describe());
        net.Boot(one);
        net.Run(TimeSpan.FromSeconds(5));
        Assert.Same(two, net.Leader);
        // A third one comes.
        net.Do(three, machine => machine.Follow(three.ClockAt(net.Now), two.Machine!.Memory.Lineage, 2));
        for (var tries = 0; tries < 3 && two.Machine!.Memory.Set.Voters.Length < 3; tries++)
        {
            net.Do(two, machine => machine.TryChange(two.ClockAt(net.Now), [one.Self, two.Self, three.Self]));
            net.Run(TimeSpan.FromSeconds(3));
        }
        Assert.Equal(3, three.Disk.Set.Voters.Length);
        Assert.Equal(3, one.Disk.Set.Voters.Length);
        Assert.Same(two, net.Leader);
        // Much later the leader is cut off.
        net.Run(TimeSpan.FromMinutes(5));
        two.Island = 1;
        net.Run(TimeSpan.FromSeconds(30));
        Assert.True(net.Breaches.Count == 0, net.Describe());
    }

    [Fact]
    public void A_leader_that_leaves_while_its_voters_change_bequeaths_nothing()
    {
        var net = new ElectionNet(22, 3);
        var (one, two, three) = (net.Nodes[0], net.Nodes[1], net.Nodes[2]);
        net.Found(one, one, two);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(1)));
        net.Run(TimeSpan.FromSeconds(2));
        net.Do(three, machine => machine.Follow(three.ClockAt(net.Now), one.Machine!.Memory.Lineage, 1));
        net.Do(one, machine => machine.TryChange(one.ClockAt(net.Now), [one.Self, two.Self, three.Self]));
        net.Run(TimeSpan.FromMilliseconds(50));
        net.DiskDelay = TimeSpan.FromMilliseconds(50);
        // The one letter that tells the second of the change is lost.
        two.Island = 1;
        net.Do(one, machine => Assert.True(machine.TryChange(one.ClockAt(net.Now), [one.Self, two.Self, three.Self])));
        two.Island = 0;
        net.Run(TimeSpan.FromMilliseconds(5));
        // It leaves; the disk gets what was under way.
        var disk = one.Writes[^1].Memory;
        net.Leave(one);
        one.Disk = disk;
        net.Run(TimeSpan.FromMilliseconds(5));
        two.Island = 1;
        net.Boot(one);
        net.Run(TimeSpan.FromSeconds(10));
        Assert.True(net.Breaches.Count == 0, net.Describe());
    }

    [Fact]
    public void Who_leaves_supports_nobody_that_its_disk_does_not_know_of()
    {
        var net = new ElectionNet(23, 3);
        var one = net.Nodes[0];
        net.Found(one, net.Nodes);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(1)));
        net.Run(TimeSpan.FromSeconds(3));
        net.Crash(one);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(10)), net.Describe());
        net.Run(TimeSpan.FromSeconds(5));
        var leader = net.Leader!;
        var voter = net.Nodes.Single(node => node != one && node != leader);
        // The former leader is back, with a slow disk; the other voter is cut off when it has just supported the leader.
        var round = leader.Machine!.Mandate!.Sequence;
        Assert.True(net.RunUntil(() => leader.Machine.Mandate.Sequence > round && leader.Machine.Mandate.SupportsRound(voter.Self.Id), TimeSpan.FromSeconds(5)));
        voter.Island = 1;
        net.DiskDelay = TimeSpan.FromSeconds(30);
        net.Boot(one);
        net.Run(TimeSpan.FromSeconds(2.5));
        Assert.Equal(leader.Self.Id, one.Machine!.Memory.Supports);
        Assert.Equal(one.Self.Id, one.Disk.Supports);
        // It leaves before its disk has whom it supports, and starts again on the other side.
        one.Writes.Clear();
        net.Do(one, machine => machine.Leave(one.ClockAt(net.Now), default));
        net.Crash(one);
        (one.Island, one.Saw) = (1, null);
        net.DiskDelay = TimeSpan.FromMilliseconds(5);
        net.Boot(one);
        net.Run(TimeSpan.FromSeconds(10));
        Assert.True(net.Breaches.Count == 0, net.Describe());
    }

    [Fact]
    public void Who_votes_no_more_does_not_hear_of_it_before_the_leader_can_go_on_without_it()
    {
        var net = new ElectionNet(24, 2);
        var (one, two) = (net.Nodes[0], net.Nodes[1]);
        net.Found(one, net.Nodes);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(1)));
        net.Run(TimeSpan.FromSeconds(2));
        // The second is restarted; the first goes on without it, and loses its power before its disk has that.
        net.Leave(two);
        net.Boot(two);
        net.DiskDelay = TimeSpan.FromMilliseconds(500);
        net.Do(one, machine => Assert.True(machine.TryChange(one.ClockAt(net.Now), [one.Self])));
        net.Run(TimeSpan.FromMilliseconds(400));
        one.Writes.Clear();
        net.Crash(one);
        net.DiskDelay = TimeSpan.FromMilliseconds(5);
        net.Boot(one);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromMinutes(5)), net.Describe());
    }

    [Fact]
    public void A_lease_that_comes_after_its_leaders_abdication_binds_nobody()
    {
        var (self, one) = (new Voter(new NodeId(0, 1), TestFlock.AddressOf(1)), new Voter(new NodeId(0, 2), TestFlock.AddressOf(2)));
        var disk = new ElectionMemory { IsBorn = true, Lineage = 7, Term = 1, VoteTerm = 1, VoteFor = one.Id, Supports = one.Id, Set = new VoterSet(new SetStamp(0, 1, 1), [self, one]) };
        var now = new Instant(TimeSpan.TicksPerHour);
        var voter = new FencedElection(self.Id, disk, new SeededRandom(1), now);
        var lease = new ElectionMessage(ElectionMessageKind.Lease, ElectionFlags.None, 7, 1, 5, default, 1, disk.Set with { Voters = [] });
        voter.Receive(now, one, lease);
        voter.Receive(now, one, lease with { Flags = ElectionFlags.Abdicates, Subject = self.Id });
        voter.Receive(now, one, lease);
        for (var i = 0; i < 10; i++)
        {
            now += TimeSpan.FromMilliseconds(10);
            voter.Tick(now);
            voter.Persisted(now, voter.Written);
        }
        Assert.Equal(ElectionRole.Leading, voter.Role);
    }
}
