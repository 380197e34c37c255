using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Whom the operator lets in, and whom not: in sealed flocks, which alone are told so.</summary>
public sealed class AdmissionStories
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_flock_that_is_not_sealed_is_told_to_be_before_it_hears_whom_to_trust()
    {
        var flock = new TestFlock(1);
        var node = flock.Start(1);
        foreach (var (kind, payload) in new[] { (OrderKind.Admission, [1]), (OrderKind.Approve, new byte[16]), (OrderKind.Deny, new byte[16]), (OrderKind.Revoke, new byte[16]) })
            Assert.Contains("crux flock seal", flock.Place(node, flock.Order(node, kind, payload)), StringComparison.Ordinal);
    }

    /// <summary>It was listed, and trouble to the doctor, until another one asked.</summary>
    [Fact]
    public void Who_has_stopped_asking_waits_no_more_after_ten_minutes()
    {
        var flock = Approving(3, 4, 0);
        var stranger = flock.Start(50);
        flock.Run(TimeSpan.FromSeconds(10));
        flock.Stop(stranger);

        flock.Run(TimeSpan.FromMinutes(9));
        Assert.Contains(flock.Living, node => !node.Machine.Keys.Pending.IsEmpty);
        flock.Run(TimeSpan.FromMinutes(1.1));
        Assert.All(flock.Living, node => Assert.Empty(node.Machine.Keys.Pending));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(13)]
    [InlineData(18)]
    public void A_stranger_waits_a_member_comes_back_and_a_revoked_one_does_not(ulong seed)
    {
        var flock = Approving(6, seed, 0.05);
        var first = flock.Nodes[0];
        var stranger = flock.Start(50);
        flock.Run(TimeSpan.FromSeconds(10));
        Assert.Contains("crux node approve", stranger.Machine.Keys.Refused, StringComparison.Ordinal);
        Assert.All(flock.Living.Where(node => node != stranger), node => Assert.Equal(6, node.Alive));
        Assert.Contains(flock.Living, node => node.Machine.Keys.Pending.Any(pending => pending.Id == stranger.Id));
        Approve(flock, stranger.Id);
        Assert.True(flock.RunUntil(() => stranger.Machine.Keys is { Generation: 1, Refused: null } && flock.IsAtOne(), Patience), Describe(flock));

        var back = flock.Nodes[3];
        back.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(8));
        var again = flock.Start(4);
        Assert.True(flock.RunUntil(() => again.Machine.Keys.Generation == 1 && flock.IsAtOne(), Patience), Describe(flock));

        Assert.Null(flock.Place(first, flock.Order(first, OrderKind.Revoke, OrderNodes.Write([stranger.Id]))));
        var others = flock.Living.Where(node => node != stranger).ToList();
        Assert.True(flock.RunUntil(() => others.All(node => node.Machine.Keys.Generation == 2), Patience), Describe(flock));
        // Not each of them is spoken to by it before it is given up.
        Assert.True(flock.RunUntil(() => flock.IsAtOne(others) && others.Count(node => node.Machine.Counters.Rejected(RejectReason.NotAdmitted) > 0) > others.Count / 2, Patience), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(60));
        Assert.Equal(1u, stranger.Machine.Keys.Generation);
        Assert.True(flock.IsAtOne(others), Describe(flock));
    }

    /// <summary>
    /// It needs no more than the flock file to be asked, and to answer that a member's slot is in a later life. That member followed, to where the others
    /// did not follow it: it was in doubt for hours.
    /// </summary>
    [Fact]
    public void Who_waits_can_t_drive_a_member_from_the_others()
    {
        var flock = Approving(6, 4, 0);
        var stranger = flock.Start(50);
        flock.Run(TimeSpan.FromSeconds(5));
        foreach (var member in flock.Nodes.Take(6))
            Assert.True(stranger.Machine.State.View.Put(new MemberRecord(member.Address, 1 << 21, RecordStatus.Left, 99), flock.Now));
        var members = flock.Nodes.Take(6).ToList();
        flock.Run(TimeSpan.FromSeconds(60));
        Assert.All(members, node => Assert.True(node.Machine.Counters.Probed > 0));
        Assert.True(flock.IsAtOne(members), Describe(flock));
        Assert.All(members, node => Assert.All(node.View.Members, member => Assert.InRange(member.Incarnation, 1u, Census.MaxLeap)));
    }

    /// <summary>A stranger whom the members keep waiting asks the newcomer that they have just let in, and that has heard of no order yet.</summary>
    [Theory]
    [InlineData(21, false)]
    [InlineData(22, false)]
    [InlineData(23, true)]
    [InlineData(24, true)]
    public void A_newcomer_lets_in_nobody_before_it_knows_what_the_operator_said(ulong seed, bool rotates)
    {
        var flock = Approving(6, seed, 0);
        Approve(flock, IdOf(flock, 40));
        if (rotates)
            Assert.Null(flock.Place(flock.Nodes[0], flock.Order(flock.Nodes[0], OrderKind.RotateKeys)));
        flock.Run(TimeSpan.FromSeconds(30));
        // Orders are slow today: more than any comparison takes.
        var from = flock.Now;
        flock.Filter = (sender, to, _) => (to != TestFlock.AddressOf(40) || flock.Now - from < TimeSpan.FromSeconds(1) || sender.Self.Name == "node50")
            && (to != TestFlock.AddressOf(50) || sender.Self.Name == "node40");
        var stranger = flock.Start(50);
        var newcomer = flock.Start(40);
        flock.Run(TimeSpan.FromSeconds(2));
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => newcomer.Machine.Keys.Generation > 0 && newcomer.Machine.Keys.NeedsApproval, Patience), Describe(flock));
        flock.Run(TimeSpan.FromSeconds(20));
        Assert.Equal(0u, stranger.Machine.Keys.Generation);
        Assert.Contains("crux node approve", stranger.Machine.Keys.Refused, StringComparison.Ordinal);
        // Who was there and is let in grants keys again, as any member.
        Assert.True(newcomer.Machine.State.Admission.IsCurrent);
    }

    /// <summary>They know each other by then. With seed 107 the approved one had the keys, and nobody in its view, for ever.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(20)]
    public void Of_two_that_wait_together_the_approved_one_comes_in_and_the_other_does_not(int seconds)
    {
        foreach (var seed in (ulong[])[1, 2, 3, 4, 5, 107])
        {
            var flock = Approving(3, seed, 0.01);
            var late = flock.Start(Enumerable.Range(30, 2)).ToList();
            flock.Run(TimeSpan.FromSeconds(seconds));
            Approve(flock, late[0].Id);
            Assert.True(flock.RunUntil(() => late[0].Machine.Keys.Generation == 1 && late[0].Machine.State.Admission.IsCurrent, TimeSpan.FromMinutes(2)), $"seed {seed}: {Describe(flock)}");
            flock.Run(TimeSpan.FromMinutes(2));
            Assert.Equal(0u, late[1].Machine.Keys.Generation);
            Assert.True(flock.IsAtOne([.. flock.Nodes.Take(4)]), $"seed {seed}: {Describe(flock)}");
        }
    }

    /// <summary>The operator said it long ago, and a hundred things since.</summary>
    [Fact]
    public void A_newcomer_learns_that_nodes_are_approved_however_much_was_ordered_since()
    {
        var flock = Approving(3, 25, 0);
        for (var i = 0; i < OrderBook.MaxOrders + 1; i++)
            Approve(flock, IdOf(flock, 40));
        flock.Run(TimeSpan.FromSeconds(20));
        var newcomer = flock.Start(40);
        Assert.True(flock.RunUntil(() => newcomer.Machine.Keys is { Generation: 1, NeedsApproval: true }, Patience), Describe(flock));
    }

    internal static TestFlock Approving(int count, ulong seed, double loss)
    {
        var flock = Sealed(count, seed, loss);
        Assert.Null(flock.Place(flock.Nodes[0], flock.Order(flock.Nodes[0], OrderKind.Admission, [1])));
        flock.Run(TimeSpan.FromSeconds(5));
        return flock;
    }

    internal static TestFlock Sealed(int count, ulong seed, double loss)
    {
        var flock = new TestFlock(seed) { Loss = loss };
        flock.Start(Enumerable.Range(1, count));
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Nodes.All(node => node.Machine.Keys.Generation == 1), Patience), Describe(flock));
        Assert.Null(flock.Seal(flock.Nodes[0], (uint)count));
        Assert.True(flock.RunUntil(() => flock.Nodes.All(node => node.Machine.Sealing.Uuid != 0), Patience), Describe(flock));
        return flock;
    }

    internal static void Approve(TestFlock flock, NodeId id) => Assert.Null(flock.Place(flock.Nodes[0], flock.Order(flock.Nodes[0], OrderKind.Approve, OrderNodes.Write([id]))));

    private static NodeId IdOf(TestFlock flock, ulong identity) => NodeId.FromPublicKey(flock.Signers.For(identity).PublicKey.Span);

    internal static string Describe(TestFlock flock) => DiscoveryStories.Describe(flock) + string.Concat(flock.Living.Select(node => $"\n{node.Self.Name} {node.Machine.Keys}"));
}
