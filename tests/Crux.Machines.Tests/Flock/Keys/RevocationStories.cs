using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Who is shut out has none of the keys that come into use from then on, whenever the operator says so.</summary>
public sealed class RevocationStories
{
    /// <summary>It had the next keys already, and they were taken for the answer to both orders.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_node_that_is_revoked_during_a_rotation_is_left_out_by_another(ulong seed)
    {
        var flock = SealedFlock.Of(6, seed);
        var thief = SealedFlock.MemberOf(flock);
        var slow = SealedFlock.MemberOf(flock, thief);
        // One member doesn't get the next keys yet: whoever grants them is not heard.
        flock.Filter = (_, to, bytes) => to != slow.Address || bytes.Length < 400;
        SealedFlock.Place(flock, slow, OrderKind.RotateKeys);
        Assert.True(flock.RunUntil(() => thief.Machine.State.Gate.Ring.Count == 2, SealedFlock.Patience));
        SealedFlock.Place(flock, slow, OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        flock.Run(TimeSpan.FromMilliseconds(500));
        flock.Filter = null;
        flock.Run(TimeSpan.FromSeconds(30));
        SealedFlock.AssertShutOut(flock, thief);
    }

    /// <summary>Denied by the root key it was shown as revoked, and had the keys in use.</summary>
    [Fact]
    public void Only_who_is_left_out_by_new_keys_is_said_to_be_revoked()
    {
        var flock = SealedFlock.Of(6, 1);
        var (leader, denied) = (SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock));
        var revoked = SealedFlock.MemberOf(flock, denied);
        SealedFlock.Place(flock, leader, OrderKind.Revoke, OrderNodes.Write([revoked.Id]));
        SealedFlock.Place(flock, leader, OrderKind.Deny, OrderNodes.Write([denied.Id]));
        Assert.Equal([(denied.Id, false), (revoked.Id, true)], leader.Machine.Keys.ShutOut.Select(node => (node.Id, node.IsRevoked)));
        SealedFlock.Place(flock, leader, OrderKind.Deny, OrderNodes.Write([revoked.Id]));
        Assert.True(leader.Machine.Keys.ShutOut[0].IsRevoked);

        // So many more that the first is forgotten.
        for (var other = 1UL; other <= OrderBook.MaxRevocations; other++)
            SealedFlock.Place(flock, leader, OrderKind.Revoke, OrderNodes.Write([new NodeId(1, other)]));
        Assert.True(leader.Machine.Keys.ShutOut.Single(node => node.Id == revoked.Id).IsRevoked);
    }

    /// <summary>It had each new leader step down before that one had made keys, and so kept those that it had.</summary>
    [Fact]
    public void Nobody_follows_a_claim_of_who_was_revoked()
    {
        var flock = SealedFlock.Of(6, 1);
        var thief = SealedFlock.MemberOf(flock);
        var node = SealedFlock.MemberOf(flock, thief);
        Assert.True(flock.RunUntil(() => node.Machine.State.View.BlobOf(thief.Address) is not null, SealedFlock.Patience));
        var (state, held) = (node.Machine.State, node.Machine.State.Claim!);
        LeaderClaim Claim(ulong term) =>
            (held with { Leader = thief.Id, Address = thief.Address, Salt = thief.Machine.State.Gate.Salt, Term = term }).Signed(flock.Signers.For((ulong)TestFlock.HostOf(thief.Address)));
        var leadership = new Leadership(state, new Rumors(state, new Mail(state)));
        state.Outbox = node.Outbox;
        leadership.Learn(Claim(held.Term + 1), thief.Address);
        Assert.Equal(thief.Id, state.Claim!.Leader);
        state.Claim = held;

        state.Admission.Say(thief.Id, ulong.MaxValue, mayJoin: false);
        leadership.Learn(Claim(held.Term + 2), thief.Address);
        Assert.Equal(held.Leader, state.Claim!.Leader);
    }

    /// <summary>By their numbers the leader had answered a later order.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_revocation_given_beyond_a_split_counts_though_keys_were_rotated_since(ulong seed)
    {
        var flock = SealedFlock.Of(7, seed);
        var cut = flock.Living.Where(node => node != SealedFlock.LeaderOf(flock)).Take(2).ToList();
        var thief = SealedFlock.MemberOf(flock, [.. cut]);
        cut.ForEach(node => node.Island = 1);
        flock.Run(TimeSpan.FromSeconds(2));
        SealedFlock.Place(flock, cut[0], OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        flock.Run(TimeSpan.FromSeconds(20));
        SealedFlock.Place(flock, SealedFlock.LeaderOf(flock), OrderKind.RotateKeys);
        flock.Run(TimeSpan.FromSeconds(20));
        cut.ForEach(node => node.Island = 0);
        flock.Run(TimeSpan.FromSeconds(120));
        SealedFlock.AssertShutOut(flock, thief);
    }

    /// <summary>One member's proofs that it has the new keys never came to the leader, though all others heard it: who had been shut out read on for good.</summary>
    [Fact]
    public void One_dead_link_to_the_leader_does_not_keep_the_new_keys_from_coming_into_use()
    {
        var flock = SealedFlock.Of(6, 1);
        var leader = SealedFlock.LeaderOf(flock);
        var (thief, far) = (SealedFlock.MemberOf(flock), SealedFlock.MemberOf(flock, SealedFlock.MemberOf(flock)));
        flock.Filter = (from, to, _) => (from != leader || to != far.Address) && (from != far || to != leader.Address);
        SealedFlock.Place(flock, leader, OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        Assert.True(flock.RunUntil(() => flock.Living.Where(node => node != thief).All(node => node.Machine.Keys is { Generation: 2, Next: 0 }), TimeSpan.FromMinutes(5)), SealedFlock.Describe(flock));
    }

    /// <summary>The order was on its disk, and what came of it was not: it took the thief for a member from then on.</summary>
    [Fact]
    public void A_revocation_counts_at_a_node_whose_power_went_between_the_order_and_what_comes_of_it()
    {
        var flock = SealedFlock.Of(5, 12);
        var node = SealedFlock.MemberOf(flock);
        var thief = SealedFlock.MemberOf(flock, node);
        var again = LosePowerAfter(flock, node, () => SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([thief.Id])));
        Assert.True(again.Machine.State.Admission.IsRevoked(thief.Id));
    }

    /// <summary>Who had approved it could say whom to trust, and was taken there for one who could not: to that member alone the node stayed revoked.</summary>
    [Fact]
    public void An_approval_undoes_a_revocation_at_a_node_whose_power_went_between_the_order_and_what_comes_of_it()
    {
        var flock = SealedFlock.Of(5, 12);
        var alice = flock.Signers.For(0xa11ce);
        SealedFlock.Employ(flock, ("alice", OperatorRole.Trust, alice));
        var node = SealedFlock.MemberOf(flock);
        var back = SealedFlock.MemberOf(flock, node);
        SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([back.Id]));
        flock.Run(TimeSpan.FromMilliseconds(100));
        var again = LosePowerAfter(flock, node, () => Assert.Null(flock.Place(node, flock.Order(node, OrderKind.Approve, OrderNodes.Firmly(OrderNodes.Write([back.Id])), signer: alice))));
        Assert.False(again.Machine.State.Admission.IsRevoked(back.Id));
    }

    /// <summary>They looked up what she may do now, which is nothing: the node that she had let in again was hidden from them, and while it led they had no leader.</summary>
    [Fact]
    public void What_an_operator_said_of_whom_to_trust_stands_for_newcomers_when_it_is_one_no_more()
    {
        var flock = SealedFlock.Of(5, 1);
        var alice = flock.Signers.For(0xa11ce);
        SealedFlock.Employ(flock, ("alice", OperatorRole.Trust, alice));
        var (node, back) = (SealedFlock.MemberOf(flock), SealedFlock.LeaderOf(flock).Id);
        SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([back]));
        flock.Run(TimeSpan.FromMilliseconds(500));
        var approval = flock.Order(node, OrderKind.Approve, OrderNodes.Firmly(OrderNodes.Write([back])), signer: alice);
        Assert.Null(flock.Place(node, approval));
        flock.Run(TimeSpan.FromSeconds(5));
        SealedFlock.Place(flock, node, OrderKind.Uphold, UpheldOrders.Write([approval]));
        SealedFlock.Employ(flock);
        var late = flock.Start(30);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && late.Machine.State.Admission.IsCurrent, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.Equal((true, false), (late.Machine.Orders.Holds(approval), late.Machine.State.Admission.IsRevoked(back)));
    }

    /// <summary>It never left, so no view changed, and nobody looked at it again.</summary>
    [Fact]
    public void A_member_that_is_revoked_by_mistake_and_approved_at_once_is_in_every_view_again()
    {
        var flock = SealedFlock.Of(5, 1);
        var (leader, node) = (SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock));
        SealedFlock.Place(flock, leader, OrderKind.Revoke, OrderNodes.Write([node.Id]));
        flock.Run(TimeSpan.FromMilliseconds(500));
        SealedFlock.Place(flock, leader, OrderKind.Approve, OrderNodes.Write([node.Id]));
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(30)), SealedFlock.Describe(flock));
    }

    /// <summary>It gave new keys to a node that had been revoked while it slept.</summary>
    [Fact]
    public void A_member_that_slept_grants_nothing_before_it_is_told_what_was_ordered_meanwhile()
    {
        var flock = SealedFlock.Of(5, 1);
        var sleeper = SealedFlock.MemberOf(flock);
        sleeper.IsFrozen = true;
        flock.Run(TimeSpan.FromSeconds(30));
        flock.Filter = (_, to, _) => to != sleeper.Address;
        sleeper.IsFrozen = false;
        flock.Run(TimeSpan.FromSeconds(1));
        Assert.False(sleeper.Machine.State.Admission.IsCurrent);
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => sleeper.Machine.State.Admission.IsCurrent, TimeSpan.FromSeconds(8)), SealedFlock.Describe(flock));
    }

    /// <summary>Two of five are left, and one of them is the thief: as a voter it kept the other from ever being elected.</summary>
    [Fact]
    public void A_refounding_names_nobody_as_voter_who_is_revoked()
    {
        var flock = SealedFlock.Of(5, 13);
        flock.Run(TimeSpan.FromSeconds(30));
        foreach (var lost in flock.Living.Take(3).ToList())
            lost.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(30));
        var (node, thief) = (flock.Living.First(), flock.Living.Last());
        SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        SealedFlock.Place(flock, node, OrderKind.Refound, node.Machine.PlanRefounding(flock.Now).Terms!.ToPayload());
        Assert.True(flock.RunUntil(() => node.Machine.Fence is { IsMine: true } && node.Machine.Keys.Generation == 2, SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    /// <summary>It had made the keys that shut out the first, and everybody took those for the answer to both orders.</summary>
    [Fact]
    public void A_leader_that_is_revoked_right_after_it_shut_out_another_has_none_of_the_keys_that_follow()
    {
        var flock = SealedFlock.Of(8, 3);
        var leader = SealedFlock.LeaderOf(flock);
        var first = SealedFlock.MemberOf(flock);
        SealedFlock.Place(flock, leader, OrderKind.Revoke, OrderNodes.Write([first.Id]));
        Assert.True(flock.RunUntil(() => leader.Machine.Keys.Next == 2, SealedFlock.Patience));
        SealedFlock.Place(flock, SealedFlock.MemberOf(flock, first), OrderKind.Revoke, OrderNodes.Write([leader.Id]));
        flock.Run(TimeSpan.FromSeconds(60));
        var others = flock.Living.Where(node => node != leader && node != first).ToList();
        Assert.True(flock.RunUntil(() => flock.IsAtOne(others), SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.DoesNotContain(others, node => leader.Machine.State.Gate.Ring.Find(node.Machine.State.Gate.Ring.Active!.Id) is not null);
    }

    /// <summary>They were heard still, for nobody made the keys that leave them out; so it was said that they elect a leader by themselves.</summary>
    [Fact]
    public void Where_most_voters_are_revoked_at_once_the_operator_may_say_who_votes()
    {
        var flock = SealedFlock.Of(3, 4);
        var thieves = new[] { SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock) };
        var node = SealedFlock.MemberOf(flock, thieves);
        SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([.. thieves.Select(thief => thief.Id)]));
        flock.Run(TimeSpan.FromSeconds(20));
        var (terms, problem) = node.Machine.PlanRefounding(flock.Now);
        Assert.True(terms is not null, problem);
        Assert.Equal(2, node.Machine.Election.Voters.Count(voter => voter.Presence == VoterPresence.Revoked));
        SealedFlock.Place(flock, node, OrderKind.Refound, terms.ToPayload());
        Assert.True(flock.RunUntil(() => node.Machine.Fence is { IsMine: true } && node.Machine.Keys is { Generation: > 1, Next: 0 }, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.DoesNotContain(thieves, thief => thief.Machine.State.Gate.Ring.Find(node.Machine.State.Gate.Ring.Active!.Id) is not null);
    }

    /// <summary>It heard of the revocation alone: it hid a member, and while that one led it had no leader.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_newcomer_learns_that_a_revoked_node_was_approved_again_however_much_was_ordered_since(bool areNamed)
    {
        var flock = SealedFlock.Of(5, 1);
        var (node, back) = (SealedFlock.MemberOf(flock), SealedFlock.LeaderOf(flock).Id);
        if (areNamed)
            SealedFlock.Approve(flock, node, [.. flock.Living.Select(member => member.Id)]);
        SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([back]));
        flock.Run(TimeSpan.FromMilliseconds(500));
        SealedFlock.Place(flock, node, OrderKind.Approve, OrderNodes.Write([back]));
        for (var i = 0; i <= OrderBook.MaxOrders + OrderBook.MaxAmendments; i++)
        {
            flock.Run(TimeSpan.FromMilliseconds(200));
            SealedFlock.Place(flock, node, OrderKind.Approve, OrderNodes.Write([new NodeId(5, (ulong)i)]));
        }
        Assert.True(flock.RunUntil(flock.IsAtOne, SealedFlock.Patience), SealedFlock.Describe(flock));
        SealedFlock.Place(flock, node, OrderKind.Approve, OrderNodes.Write([NodeId.FromPublicKey(flock.Signers.For(30).PublicKey.Span)]));
        var late = flock.Start(30);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && late.Machine.State.Admission.IsCurrent, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.False(late.Machine.State.Admission.IsRevoked(back));
        Assert.Equal(node.Machine.Orders.Digest, late.Machine.Orders.Digest);
    }

    /// <summary>The approval was remembered for longer than the revocation: whoever came later let the stolen node in.</summary>
    [Fact]
    public void A_newcomer_hears_of_no_approval_that_was_overruled_by_a_revocation_long_ago()
    {
        var flock = SealedFlock.Of(3, 2);
        var (node, stolen) = (SealedFlock.MemberOf(flock), new NodeId(6, 6));
        SealedFlock.Place(flock, node, OrderKind.Admission, 1);
        SealedFlock.Place(flock, node, OrderKind.Approve, OrderNodes.Write([stolen]));
        var approval = node.Machine.Orders.Latest(OrderKind.Approve)!;
        SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([stolen]));
        for (var i = 0; i < OrderBook.MaxRevocations; i++)
        {
            flock.Run(TimeSpan.FromMilliseconds(200));
            SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([new NodeId(5, (ulong)i)]));
        }
        flock.Run(TimeSpan.FromSeconds(30));
        var late = flock.Start(30);
        SealedFlock.Place(flock, node, OrderKind.Approve, OrderNodes.Write([late.Id]));
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && late.Machine.Orders.Digest == node.Machine.Orders.Digest, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.Null(late.Machine.State.Admission.Find(stolen));
        Assert.All(flock.Living, member => Assert.False(member.Machine.Orders.Learn(approval)));
    }

    /// <summary>It had made up a member before, which can prove nothing and has no id to exclude: the keys that it has stayed in use.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_made_up_member_does_not_keep_the_keys_in_use_that_a_revoked_one_has(ulong seed)
    {
        var flock = SealedFlock.Of(6, seed);
        var thief = SealedFlock.MemberOf(flock);
        var others = flock.Living.Where(node => node != thief).ToList();
        using var insider = new Insider(flock, thief);
        insider.UseKeys();
        var ghost = TestFlock.AddressOf(200);
        using var gate = insider.GateAt(ghost, 5);
        insider.UseKeys(gate);
        others.ForEach(node => insider.Gossip(node, new MemberRecord(ghost, 1, RecordStatus.Alive, gate.Salt)));
        SealedFlock.Place(flock, others[0], OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        for (var beat = 0; beat < 120 && others.Exists(node => node.Machine.Keys.Generation < 2); beat++)
        {
            others.ForEach(node => insider.Beat(node, ghost, gate));
            flock.Run(TimeSpan.FromMilliseconds(500));
            Assert.All(others, node => Assert.True(node.Machine.Holds(ghost)));
        }
        Assert.All(others, node => Assert.Equal(2u, node.Machine.Keys.Generation));
        SealedFlock.AssertShutOut(flock, thief);
    }

    // The order is on its disk, and what came of it is not.
    private static TestNode LosePowerAfter(TestFlock flock, TestNode node, Action order)
    {
        var before = flock.DiskOf(node.Id).Of(DurableKind.Keys)!.Value;
        order();
        flock.Run(TimeSpan.FromMilliseconds(10));
        node.IsDead = true;
        flock.DiskOf(node.Id).With(DurableKind.Keys, before);
        flock.Run(TimeSpan.FromSeconds(5));
        return SealedFlock.StartAgain(flock, node);
    }
}
