using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>The operator revokes, or replaces the secret, at a node that is cut off; the others hear of it after they have made keys for a later order.</summary>
public sealed class LateOrderStories
{
    /// <summary>Seeds of a long run; CRUX_CHAOS_SEEDS asks for more.</summary>
    private const int Seeds = 20;

    private static readonly byte[] Fresh = [.. Enumerable.Repeat((byte)99, 32)];

    /// <summary>It took none of that leader's keys, and without them could not tell the order: it stayed outside, and the leader led on.</summary>
    [Fact]
    public void A_revocation_of_the_leader_comes_through_though_that_has_made_new_keys_since()
    {
        var flock = SealedFlock.Of(5, 1);
        var (thief, cut) = (SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock));
        OrderBeyondACut(flock, cut, OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        flock.Run(TimeSpan.FromSeconds(70));
        cut.Island = 0;
        AssertLeftOut(flock, thief);
    }

    /// <summary>It held the keys for new enough: they were made after it had heard the order itself.</summary>
    [Fact]
    public void The_next_leader_makes_the_keys_that_its_predecessor_owed()
    {
        var flock = SealedFlock.Of(5, 2);
        var (leader, cut) = (SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock));
        var thief = SealedFlock.MemberOf(flock, cut);
        OrderBeyondACut(flock, cut, OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        // Those that are started anew hear of it as of an order of long ago.
        foreach (var member in flock.Living.Except([leader, cut, thief]).ToList())
        {
            var again = SealedFlock.StartAgain(flock, member);
            Assert.True(flock.RunUntil(() => again.Machine.Keys.Generation == 2, SealedFlock.Patience));
        }
        flock.Run(TimeSpan.FromSeconds(5));
        (leader.IsDead, cut.Island) = (true, 0);
        AssertLeftOut(flock, thief);
    }

    /// <summary>It knew the later order that the notice answers, and no more was asked of it.</summary>
    [Fact]
    public void Who_has_not_heard_of_a_revocation_grants_none_of_the_keys_that_are_made_for_it()
    {
        var flock = SealedFlock.Of(5, 3);
        var (leader, cut) = (SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock));
        var thief = SealedFlock.MemberOf(flock, cut);
        var unaware = SealedFlock.MemberOf(flock, cut, thief);
        var order = OrderBeyondACut(flock, cut, OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        // Frames that carry the order are known by their length: kind, two bytes of length, and the order.
        var length = FrameHeader.OverheadBytes + 3 + order.Raw.Length;
        flock.Filter = (from, to, bytes) => to == thief.Address ? from == unaware : to != unaware.Address || bytes.Length != length;
        Assert.Null(flock.Place(leader, order));
        Assert.True(flock.RunUntil(() => unaware.Machine.State.Gate.Ring.Count == 3, SealedFlock.Patience));
        flock.Run(TimeSpan.FromSeconds(10));
        Assert.False(unaware.Machine.Orders.Holds(order));
        (flock.Filter, cut.Island) = (null, 0);
        AssertLeftOut(flock, thief);
    }

    [Fact]
    public void A_leader_that_hears_of_its_revocation_first_can_t_pass_its_keys_off_as_the_answer()
    {
        var flock = SealedFlock.Of(5, 5);
        var thief = SealedFlock.LeaderOf(flock);
        var others = flock.Living.Where(node => node != thief).ToList();
        var order = flock.Order(thief, OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        var (fence, gate) = (thief.Machine.Fence!.Value, thief.Machine.State.Gate);
        var lie = new KeyNotice(fence.Lineage, fence.Term, 1000, order.Sequence, gate.Ring.Active!.Id, default) { Heeded = [OrderBook.NameOf(order)] };
        var writer = new WireWriter(new byte[FrameHeader.MaxPayloadBytes]);
        writer.Byte((byte)MessageKind.KeyNotice);
        lie.Signed(thief.Machine.State.Signer).Write(ref writer);
        thief.IsFrozen = true;
        foreach (var node in others)
        {
            var frame = new byte[IConfab.MaxDatagramBytes];
            flock.Inject(node.Address, thief.Address, frame[..gate.Seal(flock.Now, node.Address, node.Machine.Life.Salt, writer.Written, frame)]);
        }
        flock.Run(TimeSpan.FromMilliseconds(10));
        Assert.Null(flock.Place(others[0], order));
        Assert.True(others[0].Machine.Keys.IsOutdated);
        AssertLeftOut(flock, thief);
    }

    [Fact]
    public void Whatever_else_happens_the_flock_ends_with_keys_that_the_revoked_node_has_not()
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("CRUX_CHAOS_SEEDS"), out var asked) ? asked : (int)Sweep.Seeds(Seeds);
        for (var seed = 1; seed <= seeds; seed++)
            RevokeAmidMishaps(seed);
    }

    /// <summary>Deaths and splits had left two voters, and one of them was the revoked node.</summary>
    [Fact]
    public void A_revocation_that_comes_late_and_takes_the_majority_is_followed_through_after_a_refounding() => Assert.True(RevokeAmidMishaps(196));

    /// <summary>Keys had come that were newer than the order, and <c>crux</c> took that for the end of the old flock file.</summary>
    [Theory]
    [InlineData(0, true)]
    [InlineData(70, false)]
    public void A_new_secret_counts_while_the_leader_can_open_it_and_the_node_tells_whether_it_does(int secondsApart, bool counts)
    {
        var flock = SealedFlock.Of(5, 4);
        var cut = SealedFlock.MemberOf(flock);
        var offer = cut.Machine.OfferSecret(flock.Now, Fresh)!;
        OrderBeyondACut(flock, cut, OrderKind.ReplaceSecret, offer.Payload.ToArray());
        flock.Run(TimeSpan.FromSeconds(secondsApart));
        Assert.True(cut.Machine.Keys.IsOutdated);
        cut.Island = 0;
        Assert.True(flock.RunUntil(() => cut.Machine.Keys is { IsOutdated: false, Next: 0 }, Mishaps.Patience), SealedFlock.Describe(flock));
        Assert.Equal((3u, counts), (cut.Machine.Keys.Generation, cut.Machine.Keys.SecretTag == offer.Tag));
    }

    // Tells whether the operator had to refound: only where one of two voters is the revoked node.
    private static bool RevokeAmidMishaps(int seed)
    {
        var chance = new Random(seed);
        var flock = SealedFlock.Of(5 + chance.Next(2), (ulong)seed);
        var thief = chance.Next(2) == 0 ? SealedFlock.LeaderOf(flock) : SealedFlock.MemberOf(flock);
        var nodes = flock.Nodes.Where(node => node != thief).ToArray();
        OrderBeyondACut(flock, nodes.First(node => node.Machine.Fence is { IsMine: false }), OrderKind.Revoke, OrderNodes.Write([thief.Id]));
        for (var left = 2 + chance.Next(6); left > 0; left--)
            Mishaps.Strike(flock, nodes, chance);
        Mishaps.End(flock, nodes);
        var last = flock.RunUntil(() => Mishaps.AreWell(flock, nodes), Mishaps.Patience) ? null
            : nodes.FirstOrDefault(node => node.Machine.Election.Voters is { Length: 2 } two && two.Any(voter => voter.Id == thief.Id));
        if (last is not null)
            SealedFlock.Place(flock, last, OrderKind.Refound, last.Machine.PlanRefounding(flock.Now).Terms!.ToPayload());
        AssertLeftOut(flock, thief, $"seed {seed}");
        return last is not null;
    }

    // And a rotation on this side, until its keys are in use.
    private static OperatorOrder OrderBeyondACut(TestFlock flock, TestNode cut, OrderKind kind, byte[] payload)
    {
        cut.Island = 1;
        SealedFlock.Place(flock, cut, kind, payload);
        flock.Run(TimeSpan.FromSeconds(1));
        SealedFlock.Place(flock, SealedFlock.LeaderOf(flock), OrderKind.RotateKeys);
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node == cut || node.Machine.Keys.Generation == 2), SealedFlock.Patience));
        return cut.Machine.Orders.Latest(kind)!;
    }

    private static void AssertLeftOut(TestFlock flock, TestNode thief, string story = "")
    {
        var others = flock.Living.Where(node => node != thief).ToList();
        Assert.True(
            flock.RunUntil(() => Mishaps.AreWell(flock, others) && thief.Machine.State.Gate.Ring.Find(others[0].Machine.State.Gate.Ring.Active!.Id) is null, Mishaps.Patience),
            $"{story}\n{SealedFlock.Describe(flock)}");
    }
}
