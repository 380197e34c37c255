using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Durable;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>The operator approves each node and has named those that were members already, so nobody has to show by the flock's keys that it is one.</summary>
public sealed class NamedMemberStories
{
    /// <summary>The others gave it the next keys too, and so it kept a revoked machine's place.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Who_has_a_members_disk_passes_no_node_of_its_own_off_as_a_member(ulong seed)
    {
        var flock = Approving(5, seed);
        flock.Run(TimeSpan.FromSeconds(30));
        var stolen = SealedFlock.MemberOf(flock);
        var others = flock.Living.Where(node => node != stolen).ToList();
        var made = IdOf(flock, 50);
        foreach (var kind in new[] { DurableKind.Birth, DurableKind.Orders, DurableKind.Keys })
            flock.DiskOf(made).With(kind, flock.DiskOf(stolen.Id).Of(kind)!.Value);
        var copy = flock.Start(50);
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.All(others, node => Assert.True(node.Machine.State.Admission.Waits(made)));

        SealedFlock.Place(flock, others[0], OrderKind.Revoke, OrderNodes.Write([stolen.Id]));
        Assert.True(flock.RunUntil(() => others.TrueForAll(node => node.Machine.Keys is { Generation: 2, Next: 0 }) && flock.IsAtOne(others), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(60));
        Assert.All([stolen, copy], node => Assert.Null(node.Machine.State.Gate.Ring.Find(others[0].Machine.State.Gate.Ring.Active!.Id)));
    }

    /// <summary>It speaks with them, so it is in view, and it never fetches the next: the leader waited for it, and the revoked machine went on reading.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_next_keys_wait_for_no_node_that_speaks_with_stolen_ones(ulong seed)
    {
        var flock = Approving(5, seed);
        var stolen = SealedFlock.MemberOf(flock);
        var others = flock.Living.Where(node => node != stolen).ToList();
        var copy = flock.Start(50);
        flock.Run(TimeSpan.FromSeconds(5));
        var state = copy.Machine.State;
        foreach (var record in stolen.Machine.State.View.Live.ToList())
            state.View.Put(record, flock.Now);
        state.Gate.Ring.Add(flock.Now, stolen.Machine.State.Gate.Ring.Active!);
        state.Gate.Ring.Activate(flock.Now, stolen.Machine.State.Gate.Ring.Active);
        Assert.True(flock.RunUntil(() => others.TrueForAll(node => node.Machine.State.View.BlobOf(copy.Address) is not null), SealedFlock.Patience), SealedFlock.Describe(flock));

        SealedFlock.Place(flock, others[0], OrderKind.Revoke, OrderNodes.Write([stolen.Id]));
        Assert.True(flock.RunUntil(() => others.TrueForAll(node => node.Machine.Keys is { Generation: 2, Next: 0 }), TimeSpan.FromSeconds(30)), SealedFlock.Describe(flock));
        Assert.Null(state.Gate.Ring.Find(others[0].Machine.State.Gate.Ring.Active!.Id));
    }

    /// <summary>Whoever knows of no member but by its keys gives none of the next to those whose keys were stolen as well.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_last_of_the_first_members_stays_one_when_all_others_came_later_however_much_was_ordered(ulong seed)
    {
        var flock = Approving(3, seed);
        var first = flock.Living.ToList();
        var late = new List<TestNode>();
        for (var i = 0; i < 3; i++)
        {
            SealedFlock.Place(flock, first[0], OrderKind.Approve, OrderNodes.Write([IdOf(flock, (ulong)(20 + i))]));
            late.Add(flock.Start(20 + i));
            Assert.True(flock.RunUntil(flock.IsAtOne, SealedFlock.Patience), SealedFlock.Describe(flock));
            for (var other = 0; other < OrderBook.MaxOrders; other++)
            {
                SealedFlock.Place(flock, first[0], OrderKind.Exclude, OrderNodes.Write([new NodeId(5, 5)]));
                flock.Run(TimeSpan.FromMilliseconds(200));
            }
        }
        Assert.All(late, node => Assert.DoesNotContain(flock.Living, member => node.Machine.State.Admission.Waits(member.Id)));

        flock.Leave(first[1]);
        SealedFlock.CutPower(flock);
        Assert.True(flock.RunUntil(flock.IsAtOne, SealedFlock.Patience), SealedFlock.Describe(flock));
        SealedFlock.Place(flock, flock.Living.First(), OrderKind.Revoke, OrderNodes.Write([first[2].Id]));
        var staying = flock.Living.Where(node => node.Id != first[2].Id).ToList();
        Assert.True(flock.RunUntil(() => flock.IsAtOne(staying) && staying.TrueForAll(node => node.Machine.Keys is { Next: 0, Generation: > 1, IsOutdated: false }), SealedFlock.Patience), SealedFlock.Describe(flock));
        SealedFlock.AssertShutOut(flock, flock.Living.Except(staying).Single());
    }

    /// <summary>Its revocation is forgotten by then, and the roll still names it.</summary>
    [Fact]
    public void A_newcomer_lets_in_no_member_that_was_revoked_so_long_ago_that_nobody_tells_of_it()
    {
        var flock = Approving(4, 3);
        var (node, stolen) = (flock.Nodes[0], flock.Nodes[3]);
        SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([stolen.Id]));
        for (var i = 0; i < OrderBook.MaxRevocations; i++)
        {
            flock.Run(TimeSpan.FromMilliseconds(200));
            SealedFlock.Place(flock, node, OrderKind.Revoke, OrderNodes.Write([new NodeId(5, (ulong)i)]));
        }
        stolen.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(30));
        SealedFlock.Place(flock, node, OrderKind.Approve, OrderNodes.Write([IdOf(flock, 30)]));
        var late = flock.Start(30);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && late.Machine.State.Admission.IsCurrent && late.Machine.Orders.Digest == node.Machine.Orders.Digest, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.Equal((false, true), (late.Machine.State.Admission.IsRevoked(stolen.Id), late.Machine.State.Admission.Waits(stolen.Id)));
    }

    /// <summary>More was said of nodes since than is remembered: newcomers would keep out whom they have not heard of.</summary>
    [Fact]
    public void The_roll_counts_no_more_once_approvals_since_are_forgotten_and_counts_again_once_it_is_given_anew()
    {
        var flock = Approving(3, 4);
        var node = flock.Nodes[0];
        Assert.True(node.Machine.State.Admission.KnowsMembers);
        for (var i = 0; i < OrderBook.MaxOrders + OrderBook.MaxAmendments; i++)
        {
            SealedFlock.Place(flock, node, OrderKind.Approve, OrderNodes.Write([IdOf(flock, (ulong)(20 + i))]));
            flock.Run(TimeSpan.FromMilliseconds(200));
        }
        flock.Start(20);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.Select(member => member.Machine.Orders.Digest).Distinct().Count() == 1, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.All(flock.Living, member => Assert.False(member.Machine.State.Admission.KnowsMembers));
        SealedFlock.Place(flock, node, OrderKind.RotateKeys);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && SealedFlock.HaveKeys(flock, 2), SealedFlock.Patience), SealedFlock.Describe(flock));

        SealedFlock.Approve(flock, node, [.. flock.Living.Select(member => member.Id)]);
        Assert.True(flock.RunUntil(() => flock.Living.All(member => member.Machine.State.Admission.KnowsMembers), SealedFlock.Patience));
    }

    /// <summary>The command was interrupted.</summary>
    [Fact]
    public void A_roll_of_which_a_part_is_missing_names_nobody()
    {
        var flock = SealedFlock.Of(2, 5);
        var node = flock.Nodes[0];
        SealedFlock.Place(flock, node, OrderKind.Admission, 1);
        var admission = node.Machine.Orders.Latest(OrderKind.Admission)!.Sequence;
        var parts = MemberRoll.Write(admission, [.. Enumerable.Range(1, MemberRoll.MaxMembers).Select(i => new NodeId(3, (ulong)i))]);
        Assert.Equal(MemberRoll.MaxOrders, parts.Count);
        foreach (var part in parts)
        {
            Assert.False(node.Machine.State.Admission.KnowsMembers);
            SealedFlock.Place(flock, node, OrderKind.Members, part);
        }
        Assert.True(node.Machine.State.Admission.KnowsMembers);
        Assert.False(node.Machine.State.Admission.Waits(new NodeId(3, MemberRoll.MaxMembers)));
        Assert.Contains("Give the command again", SealedFlock.TryPlace(flock, node, OrderKind.Members, MemberRoll.Write(admission - 1, [node.Id])[0]), StringComparison.Ordinal);
    }

    private static TestFlock Approving(int count, ulong seed)
    {
        var flock = SealedFlock.Of(count, seed);
        SealedFlock.Approve(flock, flock.Nodes[0], [.. flock.Nodes.Select(node => node.Id)]);
        flock.Run(TimeSpan.FromSeconds(5));
        return flock;
    }

    private static NodeId IdOf(TestFlock flock, ulong identity) => NodeId.FromPublicKey(flock.Signers.For(identity).PublicKey.Span);
}
