using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Events;

namespace Crux.Machines.Tests.Flock.Scan;

/// <summary>A node that was evicted has to prove that it is well: to somebody.</summary>
[Trait("Length", "Long")]
public sealed class ProbationStories
{
    /// <summary>Each proof that nobody answered began the next one, and counted as an answer: it asked sixty-four times a second for ever, and led nobody.</summary>
    [Fact]
    public void Where_nobody_is_left_to_prove_anything_to_the_node_goes_on_alone()
    {
        var flock = DepartureStories.Settled(2, 1);
        var (one, other) = (flock.Nodes[0], flock.Nodes[1]);
        other.IsFrozen = true;
        Assert.True(flock.RunUntil(() => one.View.Find(other.Id) is null, TimeSpan.FromSeconds(10)));
        other.IsFrozen = false;
        Assert.True(flock.RunUntil(() => other.Events.Exists(entry => entry.News is SelfEvicted), TimeSpan.FromSeconds(5)));
        one.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(45));
        Assert.True(other.View.Find(other.Id)!.Incarnation > 1);
        var before = other.Machine.Counters.DatagramsOf((int)MessageKind.Hello);
        flock.Run(TimeSpan.FromSeconds(10));
        Assert.InRange(other.Machine.Counters.DatagramsOf((int)MessageKind.Hello) - before, 0, 200);
        Assert.True(flock.IsAtOne(), DiscoveryStories.Describe(flock));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_node_that_is_needed_returns_as_after_one_eviction_also_if_it_has_heard_of_a_longer_proof(bool isNeeded)
    {
        var flock = DepartureStories.Settled(3, 1);
        var (late, others) = (flock.Nodes[2], flock.Nodes[..2]);
        for (var eviction = 1; eviction <= 2; eviction++)
        {
            Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(10)));
            Assert.Empty(others[0].Machine.KeptOut);
            flock.Run(TimeSpan.FromSeconds(10));
            late.IsFrozen = true;
            flock.Run(TimeSpan.FromSeconds(10));
            late.IsFrozen = false;
        }
        flock.Run(TimeSpan.FromSeconds(1));
        var keptOut = Assert.Single(others[0].Machine.KeptOut);
        Assert.Equal((late.Id, 2, TimeSpan.FromSeconds(30)), (keptOut.Id, keptOut.Evictions, keptOut.Proof));

        if (isNeeded)
            others.ForEach(node => node.Machine.NoteNeeded(late.Address));

        Assert.Equal(isNeeded, flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(5)));
    }

    [Theory, InlineData(0, true), InlineData(1, true), InlineData(2, false)]
    public void A_crash_does_not_count_as_one_more_eviction(int earlierEvictions, bool returnsAtOnce)
    {
        var flock = DepartureStories.Settled(3, 1);
        var late = flock.Nodes[2];
        for (var eviction = 0; eviction < earlierEvictions; eviction++)
        {
            late.IsFrozen = true;
            flock.Run(TimeSpan.FromSeconds(10));
            late.IsFrozen = false;
            flock.Run(TimeSpan.FromSeconds(45));
        }

        for (var crash = 0; crash < 3; crash++)
        {
            Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(40)));
            flock.Run(TimeSpan.FromSeconds(10));
            late.IsDead = true;
            flock.Run(TimeSpan.FromSeconds(6));
            late = flock.Start(TestFlock.HostOf(late.Address));

            Assert.Equal(returnsAtOnce, flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(3)));
        }
    }

    [Fact]
    public void A_node_that_is_needed_stays_out_while_it_is_sick()
    {
        var flock = DepartureStories.Settled(5, 1);
        var (sick, others) = (flock.Nodes[4], flock.Nodes[..4]);
        var chance = new Random(1);
        flock.Filter = (_, to, _) => to != sick.Address || chance.Next(10) == 0;
        Assert.True(flock.RunUntil(() => others.TrueForAll(node => node.View.Find(sick.Id) is null), TimeSpan.FromSeconds(30)));

        others.ForEach(node => node.Machine.NoteNeeded(sick.Address));

        Assert.False(flock.RunUntil(() => others.Exists(node => node.View.Find(sick.Id) is not null), TimeSpan.FromSeconds(60)));
    }

    /// <summary>One answer in four failed every proof, and was enough for it neither to give up nor to judge the dead.</summary>
    [Theory, InlineData(5, 3), InlineData(8, 5)]
    public void Where_most_members_die_while_it_is_out_the_node_proves_itself_to_the_rest(int count, int deaths)
    {
        var flock = DepartureStories.Settled(count, 1);
        var late = flock.Nodes[^1];
        late.IsFrozen = true;
        flock.Run(TimeSpan.FromSeconds(10));
        late.IsFrozen = false;
        Assert.True(flock.RunUntil(() => late.Events.Exists(entry => entry.News is SelfEvicted), TimeSpan.FromSeconds(5)));
        // So that it begins its proof anew.
        late.IsDeaf = true;
        flock.Run(TimeSpan.FromSeconds(1.5));
        late.IsDeaf = false;

        flock.Nodes[..deaths].ForEach(node => node.IsDead = true);

        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromMinutes(3)), DiscoveryStories.Describe(flock));
    }

    /// <summary>While it rests it asks nobody, and half a minute without an answer is no proof that nobody is there.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Who_hears_one_datagram_in_five_does_not_come_back_after_its_longest_rest(ulong seed)
    {
        var flock = DepartureStories.Settled(40, seed);
        var (sick, others) = (flock.Nodes[3], flock.Nodes.Where((_, i) => i != 3).ToList());
        var chance = new Random((int)seed);
        flock.Filter = (_, to, _) => to != sick.Address || chance.Next(5) == 0;
        Assert.True(flock.RunUntil(() => others.TrueForAll(node => node.View.Find(sick.Id) is null), TimeSpan.FromSeconds(30)), DiscoveryStories.Describe(flock));
        Assert.False(flock.RunUntil(() => others.Exists(node => node.View.Find(sick.Id) is not null), TimeSpan.FromSeconds(150)), DiscoveryStories.Describe(flock));
    }

    /// <summary>
    /// Found by seed 2 of sick-flip-flop: the first whom it heard was another sick one, which held it for unreachable. It answered by a new life, above its
    /// eviction, so that nobody's word of that meant it any more; and was taken in without a proof when the half minute was over.
    /// </summary>
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Two_that_go_deaf_again_do_not_help_each_other_around_their_proofs(ulong seed)
    {
        var flock = DepartureStories.Settled(24, seed);
        TestNode[] sick = [flock.Nodes[3], flock.Nodes[4]];
        foreach (var isDeaf in (bool[])[true, false, true])
        {
            Array.ForEach(sick, node => node.IsDeaf = isDeaf);
            flock.Run(TimeSpan.FromSeconds(20));
        }
        bool IsSick(NetAddress address) => Array.Exists(sick, node => node.Address == address);
        var between = 0;
        flock.Filter = (from, to, _) => !IsSick(to) || (IsSick(from.Address) && ++between > 0);
        Array.ForEach(sick, node => node.IsDeaf = false);
        Assert.True(flock.RunUntil(() => between > 3, TimeSpan.FromSeconds(10)));
        flock.Filter = null;

        Assert.False(flock.RunUntil(() => Array.Exists(sick, node => flock.Nodes[0].View.Find(node.Id) is not null), TimeSpan.FromSeconds(25)));
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(30)), DiscoveryStories.Describe(flock));
    }

    /// <summary>The dead one is asked too, so that two never have enough words; that is no bad hearing.</summary>
    [Fact]
    public void Two_that_are_left_of_three_find_each_other_soon_also_the_second_time()
    {
        var flock = DepartureStories.Settled(3, 1);
        flock.Nodes[2].IsDead = true;
        flock.Run(TimeSpan.FromSeconds(10));
        for (var split = 0; split < 2; split++)
        {
            flock.Nodes[1].Island = 1;
            flock.Run(TimeSpan.FromSeconds(40));
            flock.Nodes[1].Island = 0;
            Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Alive == 2), TimeSpan.FromSeconds(15)), DiscoveryStories.Describe(flock));
        }
    }

    /// <summary>A host that has the flock file, and is no member, may answer first: that the node was evicted. Whoever answers next has a say, too.</summary>
    [Fact]
    public void One_stranger_s_word_does_not_keep_a_node_out_that_knows_nobody()
    {
        var flock = DepartureStories.Settled(5, 2);
        using var liar = new Insider(flock, flock.Nodes[4]);
        flock.Run(TimeSpan.FromSeconds(10));
        var late = flock.Start(9);
        var denied = false;
        flock.Filter = (from, to, _) => from != late || to == liar.Body.Address;
        flock.Sniffer = (from, to, bytes) =>
        {
            if (from == late && to == liar.Body.Address && !denied)
                denied = liar.Deny(late, bytes, TimeSpan.FromSeconds(240));
        };
        Assert.True(flock.RunUntil(() => denied, TimeSpan.FromSeconds(10)));
        flock.Run(TimeSpan.FromSeconds(0.1));
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => flock.IsAtOne([.. flock.Living.Where(node => !node.IsFrozen)]), TimeSpan.FromSeconds(8)), DiscoveryStories.Describe(flock));
    }
}
