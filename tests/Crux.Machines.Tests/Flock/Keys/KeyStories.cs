using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>The flock's keys from the first generation to the last member: with a leader that the story appoints.</summary>
public sealed class KeyStories
{
    // Nobody is elected: these tests appoint the fenced leader themselves.
    private static readonly FlockOptions Appointed = new() { Ranges = [TestFlock.Range], MaxVoters = 0 };

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private ulong _term;
    private TestNode? _leader;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(5, 0.1)]
    [InlineData(24, 0.1)]
    [InlineData(24, 0.3)]
    public void The_first_generation_reaches_everybody_and_nobody_is_lost(int count, double loss)
    {
        var flock = Keyed(count, (ulong)count, loss);
        flock.Run(TimeSpan.FromSeconds(150));
        AssertWhole(flock, 1);
        Assert.All(flock.Living, node => Assert.True(node.Machine.Keys.Epoch >= 4));
    }

    [Fact]
    public void A_newcomer_is_let_in_and_given_the_keys()
    {
        var flock = Keyed(8, 3, 0.2);
        var late = flock.Start(40);
        Appoint(flock);
        Assert.True(RunUntil(flock, () => late.Machine.Keys.Generation == 1 && late.Alive == 9), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(30));
        AssertWhole(flock, 1);
    }

    [Fact]
    public void A_restarted_member_comes_back()
    {
        var flock = Keyed(8, 4, 0.1);
        for (var round = 0; round < 5; round++)
        {
            var host = flock.Nodes.IndexOf(flock.Living.First(node => node != _leader));
            var old = flock.Nodes[host];
            old.IsDead = true;
            flock.Run(TimeSpan.FromMilliseconds(200 + (round * 900)));
            var again = flock.Start(old.Address.V4Bits is var bits ? (int)(bits - TestFlock.Range.First.V4Bits) : 0);
            Appoint(flock);
            Assert.True(RunUntil(flock, () => again.Machine.Keys.Generation == 1 && flock.IsAtOne()), Describe(flock));
        }
        AssertWhole(flock, 1);
    }

    [Fact]
    public void A_rotation_on_demand_takes_two_phases_and_loses_nobody()
    {
        var flock = Keyed(12, 5, 0.1);
        for (uint generation = 2; generation < 6; generation++)
        {
            Rotate(flock, []);
            Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Machine.Keys.Generation == generation)), Describe(flock));
            flock.Run(TimeSpan.FromSeconds(5));
        }
        flock.Run(TimeSpan.FromSeconds(90));
        AssertWhole(flock, 5);
        Assert.All(flock.Living, node => Assert.Equal(1, node.Machine.State.Gate.Ring.Count));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public void A_rotation_survives_its_leaders_death_at_any_moment(int tenths)
    {
        var flock = Keyed(9, (ulong)tenths, 0.1);
        Rotate(flock, []);
        flock.Run(TimeSpan.FromMilliseconds(150 * tenths));
        _leader!.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(3));
        Appoint(flock, next: true);
        // Generation 3, where nobody but the dead leader had the second.
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Machine.Keys is { Generation: > 1, Next: 0 })), Describe(flock));
        Assert.True(RunUntil(flock, () => flock.IsAtOne()), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(90));
        AssertWhole(flock, _leader!.Machine.Keys.Generation);
    }

    [Fact]
    public void A_rotation_waits_for_a_member_that_does_not_fetch_the_key_unless_told_to_leave_it_out()
    {
        var flock = Keyed(6, 9, 0);
        var slow = flock.Living.First(node => node != _leader);
        // It lives and beats, and gets no key: whoever grants one is not heard.
        flock.Filter = (_, to, bytes) => to != slow.Address || bytes.Length < 400;
        Rotate(flock, []);
        flock.Run(TimeSpan.FromSeconds(20));
        var report = _leader!.Machine.Keys;
        var seen = flock.Living.First(node => node != _leader && node != slow);
        seen.Machine.AskKeys(flock.Now, seen.Outbox);
        flock.Run(TimeSpan.FromSeconds(1));
        Assert.Equal((5, 6), (seen.Machine.Keys.Holding, seen.Machine.Keys.Needed));
        Assert.Equal((1u, 2u, 5, 6), (report.Generation, report.Next, report.Holding, report.Needed));
        Assert.Equal(slow.Address, Assert.Single(report.Missing));
        Assert.All(flock.Living, node => Assert.Equal(1u, node.Machine.Keys.Generation));
        Rotate(flock, [slow.Id]);
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node == slow || node.Machine.Keys.Generation == 2)), Describe(flock));
        flock.Filter = null;
        Assert.True(RunUntil(flock, () => slow.Machine.Keys.Generation == 2 && flock.IsAtOne()), Describe(flock));
    }

    [Fact]
    public void Every_member_tells_whom_the_rotation_under_way_does_not_wait_for()
    {
        var flock = Keyed(6, 9, 0);
        var slow = flock.Living.Where(node => node != _leader).Take(2).ToList();
        flock.Filter = (_, to, bytes) => slow.TrueForAll(node => node.Address != to) || bytes.Length < 400;
        Rotate(flock, [slow[0].Id]);
        flock.Run(TimeSpan.FromSeconds(10));
        Assert.All(flock.Living.Except(slow), node => Assert.Equal(slow[0].Id, Assert.Single(node.Machine.Keys.Excluded)));

        Assert.Null(flock.Place(_leader!, flock.Order(_leader!, OrderKind.Exclude, OrderNodes.Write([slow[1].Id]))));
        Assert.True(RunUntil(flock, () => _leader!.Machine.Keys.Generation == 2), Describe(flock));
        Assert.Empty(_leader!.Machine.Keys.Excluded);
    }

    [Fact]
    public void A_member_that_has_heard_no_count_of_this_rotation_does_not_show_that_of_the_last()
    {
        var flock = Keyed(6, 9, 0);
        var member = flock.Living.First(node => node != _leader);
        var slow = flock.Living.Last(node => node != _leader);
        flock.Filter = (_, to, bytes) => to != slow.Address || bytes.Length < 400;
        Rotate(flock, []);
        flock.Run(TimeSpan.FromSeconds(20));
        member.Machine.AskKeys(flock.Now, member.Outbox);
        Assert.True(RunUntil(flock, () => member.Machine.Keys.Missing.SequenceEqual([slow.Address])), Describe(flock));
        flock.Filter = null;
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Machine.Keys.Generation == 2)), Describe(flock));

        // Now it is the one that gets no key, so it proves nothing and is told nothing.
        flock.Filter = (_, to, bytes) => to != member.Address || bytes.Length < 400;
        Rotate(flock, []);
        Assert.True(RunUntil(flock, () => member.Machine.Keys.Next == 3), Describe(flock));
        Assert.Equal((0, 0), (member.Machine.Keys.Holding, member.Machine.Keys.Needed));
        Assert.Empty(member.Machine.Keys.Missing);
    }

    [Fact]
    public void A_node_that_slept_through_rotations_is_let_in_again()
    {
        var flock = Keyed(8, 10, 0.05);
        var sleeper = flock.Living.First(node => node != _leader);
        sleeper.IsFrozen = true;
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node == sleeper || node.Alive == 7)), Describe(flock));
        for (uint generation = 2; generation < 5; generation++)
        {
            Rotate(flock, []);
            Assert.True(RunUntil(flock, () => flock.Living.All(node => node == sleeper || node.Machine.Keys.Generation == generation)), Describe(flock));
            flock.Run(TimeSpan.FromSeconds(100));
        }
        sleeper.IsFrozen = false;
        Assert.True(RunUntil(flock, () => flock.IsAtOne() && sleeper.Machine.Keys.Generation == 4), Describe(flock));
        AssertWhole(flock, 4);
    }

    [Fact]
    public void Halves_that_were_apart_during_a_rotation_heal()
    {
        var flock = Keyed(10, 11, 0.05);
        var lost = flock.Living.Where(node => node != _leader).Take(4).ToList();
        lost.ForEach(node => node.Island = 1);
        Assert.True(RunUntil(flock, () => _leader!.Alive == 6), Describe(flock));
        lost.ForEach(node => node.Machine.State.Fence = null);
        Rotate(flock, []);
        Assert.True(RunUntil(flock, () => flock.Living.All(node => lost.Contains(node) || node.Machine.Keys.Generation == 2)), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(200));
        lost.ForEach(node => node.Island = 0);
        Appoint(flock);
        Assert.True(RunUntil(flock, () => flock.IsAtOne() && flock.Living.All(node => node.Machine.Keys.Generation == 2)), Describe(flock));
    }

    /// <summary>Two islands with leaders, lineages and keys of their own find each other; the lesser's leader has not stepped down yet.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Islands_with_keys_of_their_own_become_one(ulong seed)
    {
        var flock = new TestFlock(seed) { Options = Appointed, Loss = 0.05 };
        var islands = new[] { flock.Start(Enumerable.Range(1, 5)), flock.Start(Enumerable.Range(6, 5)) };
        Array.ForEach(islands[1], node => node.Island = 1);
        Assert.True(flock.RunUntil(() => islands.All(island => flock.IsAtOne(island)), Patience), Describe(flock));
        for (var i = 0; i < 2; i++)
            Array.ForEach(islands[i], node => node.Machine.State.Fence = new Fence((Id128)(ulong)(70 + i), 1, islands[i][0].Id, islands[i][0].Address, node == islands[i][0]));
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Machine.Keys.Generation == 1)), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(120));
        Array.ForEach(islands[1], node => node.Island = 0);
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Alive == 10)), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(4));
        Assert.All(flock.Living, node => Assert.Equal(10, node.Alive));
        Array.ForEach(islands[1], node => node.Machine.State.Fence = islands[0][1].Machine.State.Fence);
        var first = flock.Nodes[0].Machine.State.Gate.Ring.Active!.Id;
        // The other's notice came before they followed its leader: it may take a comparison at rest, and one of those may be lost.
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.State.Gate.Ring.Active!.Id == first), 3 * KeyNews.QuietPeriod), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(90));
        Assert.All(flock.Living, node => Assert.Equal((10, 1), (node.Alive, node.Machine.State.Gate.Ring.Count)));
        Assert.All(flock.Living, node => Assert.DoesNotContain(node.Events, entry => entry.News is Crux.Machines.Flock.Events.MemberLeft));
    }

    [Fact]
    public void After_the_power_went_for_all_a_new_generation_is_minted()
    {
        var flock = Keyed(5, 12, 0);
        foreach (var node in flock.Living.ToList())
            node.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(5));
        flock.Start(Enumerable.Range(1, 5));
        Assert.True(RunUntil(flock, () => flock.IsAtOne()), Describe(flock));
        Appoint(flock, next: true);
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Machine.Keys.Generation == 2)), Describe(flock));
        AssertWhole(flock, 2);
    }

    [Fact]
    public void A_replaced_secret_closes_the_old_flock_file_and_keeps_every_member()
    {
        var flock = Keyed(6, 14, 0.05);
        byte[] secret = [.. Enumerable.Repeat((byte)99, 32)];
        Assert.Null(flock.Place(_leader!, flock.Order(_leader!, OrderKind.ReplaceSecret, _leader!.Machine.OfferSecret(flock.Now, secret)!.Payload.ToArray())));
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Machine.Keys.Generation == 2)), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        var old = flock.Start(50);
        var fresh = flock.Start(51, secret: secret);
        var members = flock.Living.Where(node => node != old).ToList();
        Appoint(flock, except: old);
        Assert.True(RunUntil(flock, () => flock.IsAtOne(members) && fresh.Machine.Keys.Generation == 2), Describe(flock));
        Assert.Equal(1, old.Alive);
        // A member's flock file still is the old one; what it has on disk lets it back in.
        var back = members.First(node => node != _leader && node != fresh);
        back.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(1));
        var again = flock.Start(TestFlock.HostOf(back.Address));
        Appoint(flock, except: old);
        members = [.. flock.Living.Where(node => node != old)];
        Assert.True(RunUntil(flock, () => flock.IsAtOne(members) && again.Machine.Keys.Generation == 2), Describe(flock));
        // And the next rotation does not open the old secret again.
        Rotate(flock, []);
        Assert.True(RunUntil(flock, () => members.All(node => node.Machine.Keys.Generation == 3)), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        Assert.Equal(1, old.Alive);
    }

    private TestFlock Keyed(int count, ulong seed, double loss)
    {
        var flock = new TestFlock(seed) { Ciphers = new AesFrameCipherSource(), Options = Appointed, Loss = loss };
        flock.Start(Enumerable.Range(1, count));
        Assert.True(flock.RunUntil(flock.IsAtOne, Patience), Describe(flock));
        Appoint(flock, next: true);
        Assert.True(RunUntil(flock, () => flock.Living.All(node => node.Machine.Keys.Generation == 1)), Describe(flock));
        return flock;
    }

    // The election's word, on every living node.
    private void Appoint(TestFlock flock, bool next = false, TestNode? except = null)
    {
        if (next)
            (_leader, _term) = (flock.Living.Last(), _term + 1);
        foreach (var node in flock.Living)
        {
            if (node != except)
                node.Machine.State.Fence = new Fence(77, _term, _leader!.Id, _leader.Address, node == _leader);
        }
    }

    private void Rotate(TestFlock flock, IReadOnlyList<NodeId> exclude) =>
        Assert.Null(flock.Place(_leader!, flock.Order(_leader!, OrderKind.RotateKeys, OrderNodes.Write(exclude))));

    private static bool RunUntil(TestFlock flock, Func<bool> condition) => flock.RunUntil(condition, Patience);

    private static void AssertWhole(TestFlock flock, uint generation)
    {
        // With loss somebody is in doubt at any moment, for a moment.
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(2)), Describe(flock));
        Assert.All(flock.Living, node => Assert.Equal(generation, node.Machine.Keys.Generation));
        // Members understand each other: what is malformed was made wrong.
        Assert.All(flock.Living, node => Assert.Equal(0, node.Machine.Counters.Rejected(Crux.Machines.Flock.RejectReason.Malformed)));
    }

    private static string Describe(TestFlock flock) => DiscoveryStories.Describe(flock) + string.Concat(flock.Living.Select(node =>
        $"\n{node.Self.Name} {node.Machine.Keys} notice {node.Machine.State.Gate.Ring.Count} held"));

    /// <summary>
    /// It spoke with keys of which the others had heard that they were replaced, and they in the join tier, which it did not listen to. In two seeds of five
    /// a leader is elected in between, for a moment, and it takes the notice from that one.
    /// </summary>
    [Fact]
    public void Who_stood_still_while_keys_were_replaced_and_those_who_had_the_new_ones_started_anew_understand_each_other()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(12); seed++)
        {
            var flock = SealedFlock.Of(3, seed);
            var leader = SealedFlock.LeaderOf(flock);
            var still = SealedFlock.MemberOf(flock);
            var third = SealedFlock.MemberOf(flock, still);
            still.IsFrozen = true;
            SealedFlock.Place(flock, leader, OrderKind.RotateKeys);
            Assert.True(flock.RunUntil(() => leader.Machine.Keys is { Generation: 2, Next: 0 }, SealedFlock.Patience), SealedFlock.Describe(flock));
            third.IsDead = true;
            flock.Run(TimeSpan.FromSeconds(2));
            SealedFlock.StartAgain(flock, leader);
            still.IsFrozen = false;
            Assert.True(flock.RunUntil(() => flock.IsAtOne() && SealedFlock.HaveKeys(flock, 3), SealedFlock.Patience), $"seed {seed}\n{SealedFlock.Describe(flock)}");
        }
    }
}
