using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Events;

namespace Crux.Machines.Tests.Flock.Authority;

public sealed class SealStories
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Fact]
    public void A_flock_is_sealed_once_on_every_member_and_the_leader_knows_who_has_it_on_disk()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(10); seed++)
        {
            var flock = Started(seed, 24);
            Assert.Null(flock.Seal(flock.Nodes[5], 24));
            Assert.True(flock.RunUntil(() => flock.Nodes.All(IsSealed), TimeSpan.FromSeconds(5)));
            Assert.Single(flock.Nodes.Select(Uuid).Distinct());
            Assert.True(flock.RunUntil(() => flock.Nodes.Single(node => node.View.Leader == node.Id).Machine.Sealing.Holders == 24, Patience));
            Assert.Contains("sealed already", flock.Seal(flock.Nodes[1], 1), StringComparison.Ordinal);
            Assert.All(flock.Nodes, node => Assert.Single(node.Events, it => it.News is FlockSealed));
            Assert.True(flock.RunUntil(flock.IsAtOne, Patience));
        }
    }

    [Fact]
    public void It_is_not_sealed_before_so_many_are_there_as_were_expected()
    {
        var flock = Started(4, 5);
        Assert.Null(flock.Seal(flock.Nodes[0], 6));
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.All(flock.Nodes, node => Assert.Equal((default(Id128), "5 of 6 nodes are seen"), (Uuid(node), node.Machine.Sealing.WaitsFor)));
        flock.Start(30);
        Assert.True(flock.RunUntil(() => flock.Nodes.All(IsSealed), Patience));
    }

    [Fact]
    public void An_order_that_could_not_be_carried_out_lapses()
    {
        var flock = Started(4, 3);
        Assert.Null(flock.Seal(flock.Nodes[0], 4));
        flock.Run(PendingSeal.Life + TimeSpan.FromSeconds(5));
        flock.Start(30);
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.DoesNotContain(flock.Nodes, IsSealed);
    }

    /// <summary>Each newcomer gave it another ten minutes, and sealed the flock where it came to lead within them.</summary>
    [Theory]
    [InlineData(-60)]
    [InlineData(5)]
    public void An_order_that_lapses_does_so_for_newcomers_too(int secondsAfter)
    {
        var flock = Started(4, 1);
        Assert.Null(flock.Seal(flock.Nodes[0], 3));
        flock.Run(PendingSeal.Life + TimeSpan.FromSeconds(secondsAfter));
        var late = flock.Start(30);
        flock.Run(TimeSpan.FromSeconds(90));
        Assert.Equal((1, ""), (late.Machine.OrderCount, late.Machine.Sealing.WaitsFor));
        flock.Stop(flock.Nodes[0]);
        Assert.True(flock.RunUntil(() => late.Machine.Fence is { IsMine: true }, Patience));
        flock.Start([1, 2]);
        Assert.True(flock.RunUntil(flock.IsAtOne, Patience));
        flock.Run(TimeSpan.FromSeconds(60));
        Assert.DoesNotContain(flock.Nodes, IsSealed);
    }

    [Fact]
    public void A_node_alone_is_sealed_where_the_operator_says_so_and_only_then()
    {
        var alone = Started(2, 1);
        Assert.Null(alone.Seal(alone.Nodes[0], 1, isSolo: true));
        Assert.True(alone.RunUntil(() => IsSealed(alone.Nodes[0]), Patience));
        var two = Started(2, 2);
        Assert.Null(two.Seal(two.Nodes[0], 1, isSolo: true));
        two.Run(TimeSpan.FromSeconds(20));
        Assert.DoesNotContain(two.Nodes, IsSealed);
    }

    [Fact]
    public void A_newcomer_takes_the_birth_record_first_and_then_joins()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(10); seed++)
        {
            var flock = Sealed(seed, 5, firstHost: 1);
            var late = flock.Start(Enumerable.Range(40, 4));
            Assert.True(flock.RunUntil(() => late.All(IsSealed) && flock.IsAtOne(), Patience));
            Assert.Single(flock.Nodes.Select(Uuid).Distinct());
        }
    }

    [Fact]
    public void Two_sealed_flocks_that_meet_name_each_other_and_take_nothing_over()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(10); seed++)
        {
            var flock = TwoSealed(seed, 8);
            var met = flock.Now;
            foreach (var node in flock.Nodes)
                node.Island = 0;
            Assert.True(flock.RunUntil(() => flock.Nodes.All(IsAlarmed), TimeSpan.FromSeconds(5)), $"seed {seed}: {flock.Nodes.Count(IsAlarmed)} alarmed after {(flock.Now - met).TotalSeconds} s");
            flock.Run(TimeSpan.FromSeconds(60));
            Assert.Equal(2, flock.Nodes.Select(Uuid).Distinct().Count());
            Assert.All(flock.Nodes, node => Assert.Equal(8, node.View.Members.Length));
            Assert.All(flock.Nodes, node => Assert.DoesNotContain(node.View.Members, member => flock.Nodes.Any(other => other.Id == member.Id && Uuid(other) != Uuid(node))));
            var alarm = flock.Nodes[0].Events.Select(it => it.News).OfType<ForeignFlock>().First();
            Assert.Contains(Uuid(flock.Nodes[8]).ToString(), alarm.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Flocks_of_one_secret_and_two_names_name_each_other()
    {
        var flock = new TestFlock(8) { Loss = 0.01 };
        flock.Start(Enumerable.Range(1, 4));
        for (var host = 31; host < 35; host++)
            flock.Start(host, flock: "other");
        Assert.True(flock.RunUntil(() => flock.Nodes.All(IsAlarmed), Patience));
        flock.Run(TimeSpan.FromSeconds(10));
        var names = flock.Nodes[0].Events.Select(it => it.News).OfType<ForeignFlock>().Select(it => it.Stranger.Flock).Distinct();
        Assert.Equal(["other"], names);
        Assert.All(flock.Nodes, node => Assert.Equal(4, node.View.Members.Length));
    }

    [Fact]
    public void Flocks_of_two_secrets_name_nobody()
    {
        var flock = new TestFlock(8);
        flock.Start(Enumerable.Range(1, 4));
        for (var host = 31; host < 35; host++)
            flock.Start(host, secret: [.. Enumerable.Repeat((byte)9, 32)]);
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.DoesNotContain(flock.Nodes, IsAlarmed);
        Assert.All(flock.Nodes, node => Assert.Equal(4, node.View.Members.Length));
    }

    [Fact]
    public void A_sealed_flock_that_is_ordered_so_goes_into_the_other_and_keeps_its_members()
    {
        for (var seed = 1UL; seed <= 5; seed++)
        {
            var flock = TwoSealed(seed, 6);
            foreach (var node in flock.Nodes)
                node.Island = 0;
            flock.Run(TimeSpan.FromSeconds(10));
            var survivor = Uuid(flock.Nodes[0]);
            var loser = flock.Nodes[7];
            Assert.Contains("into itself", Absorb(flock, flock.Nodes[0], survivor), StringComparison.Ordinal);
            Assert.Null(Absorb(flock, loser, survivor));
            Assert.True(flock.RunUntil(() => flock.Nodes.All(node => Uuid(node) == survivor) && flock.IsAtOne(), TimeSpan.FromSeconds(60)), $"seed {seed}");
        }
    }

    /// <summary>Who came after the sealing waited for keys for ever: nobody knew the order that they were made by.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keys_that_were_turned_before_the_flock_was_sealed_are_given_to_whoever_comes_after_it(bool isSealingOrdered)
    {
        var flock = Started(6, 5);
        Assert.True(flock.RunUntil(() => flock.Nodes.All(node => node.Machine.Keys.Generation == 1), Patience));
        if (isSealingOrdered)
            Assert.Null(flock.Seal(flock.Nodes[0], 6));
        flock.Run(TimeSpan.FromSeconds(1));
        Assert.Null(flock.Place(flock.Nodes[0], flock.Order(flock.Nodes[0], OrderKind.RotateKeys)));
        Assert.True(flock.RunUntil(() => flock.Nodes.All(node => node.Machine.Keys is { Generation: 2, Next: 0 }), Patience));
        if (isSealingOrdered)
            flock.Start(6);
        else
            Assert.Null(flock.Seal(flock.Nodes[0], 5));
        Assert.True(flock.RunUntil(() => flock.Nodes.All(IsSealed), Patience));
        var late = flock.Start(40);
        Assert.True(flock.RunUntil(() => late.Machine.Keys.Generation == 2 && late.Machine.State.Admission.IsCurrent, Patience));
    }

    [Fact]
    public void A_flock_that_is_released_into_another_is_not_sealed_by_the_order_that_sealed_it()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(10); seed++)
        {
            var flock = Started(seed, 4);
            var order = flock.Order(flock.Nodes[0], OrderKind.Seal, new SealTerms(4, false).ToPayload());
            Assert.Null(flock.Place(flock.Nodes[0], order));
            Assert.True(flock.RunUntil(() => flock.Nodes.All(IsSealed), Patience));
            flock.Run(TimeSpan.FromSeconds(20));
            Assert.Null(Absorb(flock, flock.Nodes[0], 9));
            Assert.True(flock.RunUntil(() => !flock.Nodes.Any(IsSealed), Patience), $"seed {seed}");
            // A member tells it again.
            foreach (var node in flock.Nodes)
                node.Machine.Orders.Learn(order);
            flock.Run(TimeSpan.FromSeconds(30));
            Assert.DoesNotContain(flock.Nodes, IsSealed);
        }
    }

    /// <summary>The leader alone was sealed again, and whoever it sealed released itself.</summary>
    [Fact]
    public void A_flock_that_was_to_go_into_one_that_nobody_has_is_sealed_anew_and_stays_so()
    {
        for (var seed = 1UL; seed <= 5; seed++)
        {
            var flock = Sealed(seed, 4, firstHost: 1);
            var thief = new NodeId(6, 6);
            Assert.Null(flock.Place(flock.Nodes[0], flock.Order(flock.Nodes[0], OrderKind.Revoke, OrderNodes.Write([thief]))));
            Assert.True(flock.RunUntil(() => flock.Nodes.All(node => node.Machine.State.Admission.IsRevoked(thief)), Patience));
            Assert.Null(Absorb(flock, flock.Nodes[0], 9));
            Assert.True(flock.RunUntil(() => !flock.Nodes.Any(IsSealed), Patience), $"seed {seed}");
            Assert.Null(flock.Seal(flock.Nodes[1], 4));
            Assert.True(flock.RunUntil(() => flock.Nodes.All(IsSealed), Patience), $"seed {seed}: {flock.Nodes.Count(IsSealed)} are sealed");
            Assert.All(flock.Nodes, node => Assert.True(node.Machine.State.Admission.IsRevoked(thief)));
            foreach (var node in flock.Living.ToList())
            {
                SealedFlock.StartAgain(flock, node);
                flock.Run(TimeSpan.FromSeconds(10));
            }
            Assert.True(flock.RunUntil(flock.IsAtOne, Patience), SealedFlock.Describe(flock));
            var late = flock.Start(40);
            flock.Run(TimeSpan.FromSeconds(60));
            Assert.True(flock.IsAtOne(), SealedFlock.Describe(flock));
            Assert.Single(late.Events, it => it.News is FlockSealed);
            Assert.Single(flock.Living.Select(Uuid).Distinct(), Uuid(late));
        }
    }

    /// <summary>It still has the first record, and learns of the order to be absorbed only now.</summary>
    [Fact]
    public void Who_was_off_while_a_flock_was_released_and_sealed_anew_is_sealed_as_the_others_are()
    {
        var flock = Sealed(3, 4, firstHost: 1);
        flock.Nodes[3].IsDead = true;
        Assert.Null(Absorb(flock, flock.Nodes[0], 9));
        Assert.True(flock.RunUntil(() => !flock.Living.Any(IsSealed), Patience));
        Assert.Null(flock.Seal(flock.Nodes[1], 3));
        Assert.True(flock.RunUntil(() => flock.Living.All(IsSealed), TimeSpan.FromSeconds(60)));
        var back = SealedFlock.StartAgain(flock, flock.Nodes[3]);
        Assert.True(flock.RunUntil(() => back.Events.Exists(it => it.News is FlockSealed) && flock.IsAtOne(), TimeSpan.FromSeconds(120)), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(60));
        Assert.Single(flock.Living.Select(Uuid).Distinct(), Uuid(flock.Nodes[0]));
    }

    [Fact]
    public void Nobody_but_the_operator_makes_a_birth()
    {
        var flock = Started(3, 3);
        var thief = flock.Signers.For(77);
        var order = flock.Order(flock.Nodes[0], OrderKind.Seal, new SealTerms(1, false).ToPayload(), signer: thief);
        var record = BirthRecord.Sign(5, order, flock.Operator.PublicKey.Span, [], thief);
        Assert.False(record.IsOf("bloc", "test", flock.Operator.PublicKey.Span, thief));
        var right = BirthRecord.Sign(5, flock.Order(flock.Nodes[0], OrderKind.Seal, new SealTerms(1, false).ToPayload()), flock.Operator.PublicKey.Span, [flock.Nodes[0].Id], thief);
        Assert.True(right.IsOf("bloc", "test", flock.Operator.PublicKey.Span, thief));
        Assert.False(right.IsOf("bloc", "other", flock.Operator.PublicKey.Span, thief));
        Assert.False(right.IsOf("bloc", "test", thief.PublicKey.Span, thief));
        for (var i = 0; i < right.Raw.Length; i++)
        {
            var raw = right.Raw.ToArray();
            raw[i] ^= 0x04;
            Assert.False(BirthRecord.TryRead(raw, out var read) && read.IsOf("bloc", "test", flock.Operator.PublicKey.Span, thief), $"byte {i}");
            Assert.False(BirthRecord.TryRead(raw.AsSpan(0, i), out _));
        }
    }

    /// <summary>It said "5 of 3 members".</summary>
    [Fact]
    public void Who_has_left_is_not_counted_among_those_that_have_the_record()
    {
        var flock = Sealed(1, 5, firstHost: 1);
        var leader = flock.Nodes.Single(node => node.View.Leader == node.Id);
        Assert.True(flock.RunUntil(() => leader.Machine.Sealing.Holders == 5, Patience));
        flock.Stop(flock.Nodes.First(node => node != leader));
        Assert.True(flock.RunUntil(flock.IsAtOne, Patience));
        Assert.Equal(4, leader.Machine.Sealing.Holders);
    }

    [Fact]
    public void A_leader_that_was_restarted_counts_its_own_record()
    {
        var flock = Sealed(1, 1, firstHost: 1);
        flock.Stop(flock.Nodes[0]);
        var again = flock.Start(1);
        Assert.True(flock.RunUntil(() => again.Machine.Fence is { IsMine: true }, Patience));
        Assert.Equal(1, again.Machine.Sealing.Holders);
    }

    /// <summary>The networks were separated, as the alarm says, and every node went on warning until it was restarted.</summary>
    [Fact]
    public void A_foreign_flock_is_near_until_it_has_not_been_met_for_ten_minutes()
    {
        var flock = TwoSealed(1, 4);
        flock.Nodes.ForEach(node => node.Island = 0);
        Assert.True(flock.RunUntil(() => flock.Nodes.All(IsAlarmed), Patience));
        flock.Run(TimeSpan.FromMinutes(3));

        flock.Nodes[4..].ForEach(node => node.Island = 1);
        flock.Run(TimeSpan.FromMinutes(8));
        Assert.All(flock.Nodes, node => Assert.Single(node.Machine.Foreigners));
        flock.Run(TimeSpan.FromMinutes(2.1));
        Assert.All(flock.Nodes, node => Assert.Empty(node.Machine.Foreigners));
    }

    [Fact]
    public void In_a_wide_range_a_foreign_flock_stays_near_from_one_meeting_to_the_next()
    {
        // A slow sweep takes over half an hour.
        var flock = new TestFlock(1) { Options = new() { Ranges = [new(0x7F010000, 19)] } };
        var (node, _) = (flock.Start(1), flock.Start(2, flock: "other"));
        Assert.True(flock.RunUntil(() => IsAlarmed(node), TimeSpan.FromMinutes(5)));
        Assert.False(flock.RunUntil(() => node.Machine.Foreigners.Count == 0, TimeSpan.FromHours(1)));
    }

    private static string? Absorb(TestFlock flock, TestNode node, Id128 survivor)
    {
        var payload = new byte[16];
        survivor.Write(payload);
        return flock.Place(node, flock.Order(node, OrderKind.Absorb, payload));
    }

    private static TestFlock TwoSealed(ulong seed, int each)
    {
        var flock = new TestFlock(seed) { Loss = 0.01 };
        flock.Start(Enumerable.Range(1, each));
        foreach (var node in flock.Start(Enumerable.Range(1 + each, each)))
            node.Island = 1;
        Assert.True(flock.RunUntil(() => flock.IsAtOne([.. flock.Nodes.Take(each)]) && flock.IsAtOne([.. flock.Nodes.Skip(each)]), Patience));
        Assert.Null(flock.Seal(flock.Nodes[0], (uint)each));
        Assert.Null(flock.Seal(flock.Nodes[each], (uint)each));
        Assert.True(flock.RunUntil(() => flock.Nodes.All(IsSealed), Patience));
        return flock;
    }

    private static TestFlock Sealed(ulong seed, int nodes, int firstHost)
    {
        var flock = new TestFlock(seed) { Loss = 0.05 };
        flock.Start(Enumerable.Range(firstHost, nodes));
        Assert.True(flock.RunUntil(flock.IsAtOne, Patience));
        Assert.Null(flock.Seal(flock.Nodes[0], (uint)nodes));
        Assert.True(flock.RunUntil(() => flock.Nodes.All(IsSealed), Patience));
        return flock;
    }

    private static TestFlock Started(ulong seed, int nodes)
    {
        var flock = new TestFlock(seed) { Loss = 0.05 };
        flock.Start(Enumerable.Range(1, nodes));
        Assert.True(flock.RunUntil(flock.IsAtOne, Patience));
        return flock;
    }

    private static Id128 Uuid(TestNode node) => node.Machine.Sealing.Uuid;

    private static bool IsSealed(TestNode node) => Uuid(node) != 0;

    private static bool IsAlarmed(TestNode node) => node.Events.Exists(it => it.News is ForeignFlock);
}
