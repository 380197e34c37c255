using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Durable;

namespace Crux.Machines.Tests.Flock.Authority;

/// <summary>Nodes with keys and orders of their own come into another flock: there its operator's word counts, and no other.</summary>
public sealed class AbsorptionStories
{
    /// <summary>One of them was approved. It took itself for current, and gave the keys to its companions.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void Whoever_comes_in_with_keys_of_another_flock_gives_none_to_companions_that_are_not_approved(ulong seed, bool isSealed)
    {
        var (flock, here, there) = Two(seed, isSealed);
        SealedFlock.Place(flock, here[0], OrderKind.Admission, 1);
        SealedFlock.Place(flock, here[0], OrderKind.Approve, OrderNodes.Write([there[0].Id]));
        flock.Run(TimeSpan.FromSeconds(60));
        Meet(flock, here, there, isSealed);
        for (var i = 0; i < 120; i++)
        {
            flock.Run(TimeSpan.FromSeconds(1));
            Assert.DoesNotContain(there.Skip(1), node => node.Machine.State.Gate.Ring.Active?.Id.Lineage == here[0].Machine.Sealing.Uuid);
        }
        Assert.True(flock.RunUntil(() => flock.IsAtOne([.. here, there[0]]), SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    /// <summary>They refused all of that flock's members for ever.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_flock_in_which_nodes_are_approved_goes_into_an_open_one(ulong seed)
    {
        var (flock, here, there) = Two(seed, isSealed: true);
        SealedFlock.Place(flock, there[0], OrderKind.Admission, 1);
        flock.Run(TimeSpan.FromSeconds(60));
        Meet(flock, here, there, isSealed: true);
        Assert.True(flock.RunUntil(flock.IsAtOne, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.DoesNotContain(flock.Living, node => node.Machine.Keys.NeedsApproval);
    }

    /// <summary>By the numbers of their former flock's orders, of which there had been many, all of this one's were too old.</summary>
    [Fact]
    public void Who_was_taken_in_learns_of_orders_that_are_older_than_what_its_former_flock_had_forgotten()
    {
        var (flock, here, there) = Two(1, isSealed: true);
        SealedFlock.Place(flock, here[0], OrderKind.Approve, OrderNodes.Write([new NodeId(6, 6)]));
        for (var i = 0; i < OrderBook.MaxOrders + 3; i++)
        {
            SealedFlock.Place(flock, there[0], OrderKind.Approve, OrderNodes.Write([new NodeId(5, 5)]));
            flock.Run(TimeSpan.FromMilliseconds(200));
        }
        Meet(flock, here, there, isSealed: true);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.All(node => node.Machine.State.Admission.Find(new NodeId(6, 6)) is not null), SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.True(flock.RunUntil(() => flock.Living.Select(node => node.Machine.Orders.Digest).Distinct().Count() == 1, SealedFlock.Patience));
    }

    /// <summary>It stayed alone, sealed as a flock that had ended, until somebody gave it the order once more.</summary>
    [Fact]
    public void Who_was_off_while_its_flock_was_taken_in_follows_once_it_is_back()
    {
        var (flock, here, there) = Two(2, isSealed: true);
        there[2].IsDead = true;
        Meet(flock, here, there, isSealed: true);
        Assert.True(flock.RunUntil(flock.IsAtOne, SealedFlock.Patience), SealedFlock.Describe(flock));
        SealedFlock.StartAgain(flock, there[2]);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.Count() == 8, SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    /// <summary>It knew the order, so it never did it, and stayed sealed as a flock that had ended.</summary>
    [Fact]
    public void A_node_whose_power_went_between_the_order_to_be_absorbed_and_what_comes_of_it_follows()
    {
        var (flock, here, there) = Two(2, isSealed: true);
        var before = flock.DiskOf(there[0].Id).Of(DurableKind.Birth)!.Value;
        Meet(flock, here, there, isSealed: true, TimeSpan.FromMilliseconds(10));
        there[0].IsDead = true;
        flock.DiskOf(there[0].Id).With(DurableKind.Birth, before);
        Assert.True(flock.RunUntil(flock.IsAtOne, SealedFlock.Patience), SealedFlock.Describe(flock));
        SealedFlock.StartAgain(flock, there[0]);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.Count() == 8, SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    /// <summary>The leader said that its new keys answered an order of the other flock, for which everybody waited.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Keys_made_after_a_power_cut_of_all_answer_no_order_of_the_flock_that_was_taken_in(ulong seed)
    {
        var (flock, here, there) = Two(seed, isSealed: true);
        SealedFlock.Place(flock, there[0], OrderKind.RotateKeys);
        Assert.True(flock.RunUntil(() => there.All(node => node.Machine.Keys is { Generation: 2, Next: 0 }), SealedFlock.Patience));
        Array.ForEach(there, node => node.Island = 0);
        Meet(flock, here, there, isSealed: true, TimeSpan.FromMilliseconds(10));
        SealedFlock.CutPower(flock);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.Select(node => node.Machine.Keys.Generation).Distinct().Count() == 1 && flock.Living.All(node => node.Machine.Keys is { Generation: > 0, Next: 0 }),
            SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    /// <summary>It had the keys that it had made itself, and took no refusal for meant.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public void Who_comes_with_keys_of_its_own_is_told_that_it_waits_for_approval(bool isSealed)
    {
        var (flock, here, there) = Two(1, isSealed);
        SealedFlock.Approve(flock, here[0], [.. here.Select(node => node.Id)]);
        flock.Run(TimeSpan.FromSeconds(60));
        Meet(flock, here, there, isSealed);
        Assert.True(flock.RunUntil(() => there.All(node => node.Machine.Keys.Refused is not null), 3 * SealedFlock.Patience), SealedFlock.Describe(flock));
        SealedFlock.Place(flock, here[0], OrderKind.Approve, OrderNodes.Write([.. there.Select(node => node.Id)]));
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.All(node => node.Machine.Keys.Refused is null), SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    private static (TestFlock Flock, TestNode[] Here, TestNode[] There) Two(ulong seed, bool isSealed)
    {
        var flock = new TestFlock(seed);
        var here = flock.Start(Enumerable.Range(1, 5));
        var there = flock.Start(Enumerable.Range(30, 3));
        Array.ForEach(there, node => node.Island = 1);
        Assert.True(flock.RunUntil(() => flock.IsAtOne(here) && flock.IsAtOne(there) && SealedFlock.HaveKeys(flock, 1), SealedFlock.Patience));
        SealedFlock.Seal(flock, here);
        if (isSealed)
            SealedFlock.Seal(flock, there);
        return (flock, here, there);
    }

    private static void Meet(TestFlock flock, TestNode[] here, TestNode[] there, bool isSealed, TimeSpan? after = null)
    {
        if (isSealed)
        {
            var survivor = new byte[16];
            here[0].Machine.Sealing.Uuid.Write(survivor);
            SealedFlock.Place(flock, there[0], OrderKind.Absorb, survivor);
            flock.Run(after ?? TimeSpan.FromSeconds(5));
        }
        Array.ForEach(there, node => node.Island = 0);
    }
}
