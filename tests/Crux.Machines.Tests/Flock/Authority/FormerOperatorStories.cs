using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Tests.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Authority;

/// <summary>An operator is taken back while it gives an order: some members hear of the order first and keep it, the others refuse it.</summary>
public sealed class FormerOperatorStories
{
    private readonly TestFlock _flock = SealedFlock.Of(5, 1);
    private readonly INodeSigner _alice;

    public FormerOperatorStories()
    {
        _alice = _flock.Signers.For(0xa11ce);
        SealedFlock.Employ(_flock, ("alice", OperatorRole.Trust, _alice));
    }

    private TestNode Leader => SealedFlock.LeaderOf(_flock);

    /// <summary>It waited to have all orders of some member, for ever, and gave keys to nobody until then.</summary>
    [Fact]
    public void A_newcomer_is_current_without_the_order_that_it_has_to_refuse()
    {
        TakeBackDuring(OrderOfAlice(OrderKind.Exclude, OrderNodes.Write([Leader.Id])), [.. _flock.Living]);
        var newcomer = _flock.Start(20);
        AssertComes(() => newcomer.Machine.State.Admission.IsCurrent);
        Assert.Null(newcomer.Machine.Orders.Latest(OrderKind.Exclude));
    }

    /// <summary>The leader's notice answered that order, and who does not know what a notice answers grants nothing.</summary>
    [Fact]
    public void Members_that_refuse_the_order_pass_on_the_keys_that_were_made_for_it()
    {
        var (leader, member) = (Leader, SealedFlock.MemberOf(_flock));
        RotateForAliceUnheardBy(member, leap: 0);
        var newcomer = _flock.Start(20);
        _flock.Filter = (from, to, _) => to != newcomer.Address || from == member;
        AssertComes(() => newcomer.Machine.Keys.Generation == leader.Machine.Keys.Generation);
    }

    /// <summary>Who never took that order numbers the next one lower, and the leader held it for answered.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void However_high_it_was_numbered_the_next_rotation_is_made(bool comesWithTheRemoval)
    {
        var member = SealedFlock.MemberOf(_flock);
        if (comesWithTheRemoval)
        {
            member.Island = 1;
            SealedFlock.Place(_flock, member, OrderKind.RotateKeys);
        }
        RotateForAliceUnheardBy(member, OrderBook.MaxLeap / 2);
        if (!comesWithTheRemoval)
            SealedFlock.Place(_flock, member, OrderKind.RotateKeys);
        AssertComes(() => SealedFlock.HaveKeys(_flock, 3));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Its_secret_does_not_come_with_later_keys_nor_stand_in_the_way_of_another(bool isReplaced)
    {
        var member = SealedFlock.MemberOf(_flock);
        var (hers, ours) = (OfferOf(98), OfferOf(99));
        var expected = isReplaced ? ours.Tag : member.Machine.Keys.SecretTag;
        TakeBackDuring(OrderOfAlice(OrderKind.ReplaceSecret, hers.Payload.ToArray(), OrderBook.MaxLeap / 2), Leader);
        SealedFlock.Place(_flock, member, isReplaced ? OrderKind.ReplaceSecret : OrderKind.RotateKeys, isReplaced ? ours.Payload.ToArray() : []);
        AssertComes(() => SealedFlock.HaveKeys(_flock, 2));
        Assert.All(_flock.Living, node => Assert.Equal(expected, node.Machine.Keys.SecretTag));

        OfferedSecret OfferOf(byte filling) => member.Machine.OfferSecret(_flock.Now, [.. Enumerable.Repeat(filling, 32)])!;
    }

    /// <summary>Nothing said why it alone did not see that member.</summary>
    [Fact]
    public void Who_has_shut_a_member_out_by_that_order_names_it_until_it_is_let_in_there()
    {
        var hearer = SealedFlock.MemberOf(_flock);
        var victim = SealedFlock.MemberOf(_flock, hearer);
        TakeBackDuring(OrderOfAlice(OrderKind.Revoke, OrderNodes.Write([victim.Id]), OrderBook.MaxLeap / 2), hearer);
        AssertComes(() => hearer.View.Size == 4);
        Assert.Equal([victim.Id], hearer.Machine.Disowned.Nodes);
        Assert.Empty(Leader.Machine.Disowned.Nodes);
        SealedFlock.Place(_flock, hearer, OrderKind.Approve, OrderNodes.Write([victim.Id]));
        AssertComes(_flock.IsAtOne);
        Assert.Empty(hearer.Machine.Disowned.Nodes);
    }

    [Theory]
    [InlineData(OrderKind.Rules, false)]
    [InlineData(OrderKind.Rules, true)]
    [InlineData(OrderKind.Admission, false)]
    [InlineData(OrderKind.Admission, true)]
    public void Rules_and_the_way_of_admission_are_disowned_until_they_are_upheld_or_replaced(OrderKind kind, bool isUpheld)
    {
        var (hearer, hers) = (Leader, OrderOfAlice(kind, [0]));
        TakeBackDuring(hers, hearer);
        Assert.Equal(kind == OrderKind.Rules ? (hers.Sequence, null) : (null, hers.Sequence), Disowned());
        Assert.True(hearer.Machine.Orders.Learn(isUpheld ? _flock.Order(hearer, OrderKind.Uphold, UpheldOrders.Write([hers])) : _flock.Order(hearer, kind, [0])));
        Assert.Equal((null, null), Disowned());

        (ulong?, ulong?) Disowned() => (hearer.Machine.Disowned.Rules, hearer.Machine.Disowned.Admission);
    }

    private OperatorOrder OrderOfAlice(OrderKind kind, byte[] payload, ulong leap = 0) =>
        _flock.Order(Leader, kind, payload, Leader.Machine.Authority.HighestSequence + 1 + leap, _alice);

    // These hear of the order, and in the same instant of the removal.
    private void TakeBackDuring(OperatorOrder order, params TestNode[] hearers)
    {
        var removal = _flock.Order(Leader, OrderKind.Operators, OperatorRoster.Empty.ToPayload());
        foreach (var node in hearers)
        {
            Assert.True(node.Machine.Orders.Learn(order));
            Assert.Null(_flock.Place(node, removal));
        }
        AwaitRemoval();
    }

    private void RotateForAliceUnheardBy(TestNode member, ulong leap)
    {
        member.Island = 1;
        SealedFlock.Place(_flock, member, OrderKind.Operators, OperatorRoster.Empty.ToPayload());
        Assert.Null(_flock.Place(Leader, OrderOfAlice(OrderKind.RotateKeys, [], leap)));
        AssertComes(() => _flock.Living.All(node => node == member || node.Machine.Keys.Generation == 2));
        member.Island = 0;
        AwaitRemoval();
        AssertComes(() => Mishaps.AreWell(_flock, [.. _flock.Living]));
    }

    private void AwaitRemoval() => AssertComes(() => _flock.Living.All(node => node.Machine.Orders.Roster.Operators.IsEmpty));

    private void AssertComes(Func<bool> condition) => Assert.True(_flock.RunUntil(condition, SealedFlock.Patience), SealedFlock.Describe(_flock));
}
