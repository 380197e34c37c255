using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>The secret was replaced: whatever happens to the members, the new one stands and none of them is left outside.</summary>
public sealed class ReplacedSecretStories
{
    private static readonly byte[] Fresh = [.. Enumerable.Repeat((byte)99, 32)];

    /// <summary>The keys that were made after it brought no secret, and who was started again went back to its flock file's.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replaced_secret_outlives_a_power_cut_of_all_and_the_start_after_it(bool isSecondCut)
    {
        var flock = SealedFlock.Of(5, 3);
        Replace(flock, Fresh);
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 2), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        SealedFlock.CutPower(flock);
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 3), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        if (isSecondCut)
            SealedFlock.CutPower(flock);
        else
            SealedFlock.StartAgain(flock, flock.Living.First());
        var old = flock.Start(50);
        var members = flock.Living.Where(node => node != old).ToList();
        Assert.True(flock.RunUntil(() => flock.IsAtOne(members) && members.TrueForAll(node => node.Machine.Keys.Generation >= 3), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.Equal(1, old.Alive);
    }

    /// <summary>It had their notice on disk, which names no keys in use, and went back to its flock file's secret.</summary>
    [Fact]
    public void Who_was_switched_off_before_the_keys_made_after_a_power_cut_were_in_use_comes_back()
    {
        var flock = SealedFlock.Of(5, 12);
        Replace(flock, Fresh);
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 2), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        SealedFlock.CutPower(flock);
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.Keys is { Generation: 0, Next: 3 }), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromMilliseconds(50));
        var off = SealedFlock.MemberOf(flock);
        Assert.Equal(0u, off.Machine.Keys.Generation);
        off.IsDead = true;
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 3), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        SealedFlock.StartAgain(flock, off);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && SealedFlock.HaveKeys(flock, 3), SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    [Fact]
    public void An_order_to_replace_the_secret_is_carried_out_by_a_leader_that_has_it_from_its_disk()
    {
        var flock = SealedFlock.Of(5, 10);
        Replace(flock, Fresh);
        flock.Run(TimeSpan.FromMilliseconds(100));
        SealedFlock.CutPower(flock);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.All(node => node.Machine.Keys is { Generation: > 1, Next: 0 }), SealedFlock.Patience), SealedFlock.Describe(flock));
        AssertOpensTo(flock, Fresh);
    }

    /// <summary>The keys that were on their way were taken for the answer to it, and the old file let everybody in as before.</summary>
    [Fact]
    public void A_secret_that_is_replaced_during_a_rotation_is_replaced()
    {
        var flock = SealedFlock.Of(5, 9);
        var leader = SealedFlock.LeaderOf(flock);
        var slow = SealedFlock.MemberOf(flock);
        flock.Filter = (_, to, bytes) => to != slow.Address || bytes.Length < 400;
        SealedFlock.Place(flock, leader, OrderKind.RotateKeys);
        flock.Run(TimeSpan.FromSeconds(1));
        Replace(flock, Fresh);
        flock.Run(TimeSpan.FromSeconds(1));
        flock.Filter = null;
        AssertOpensTo(flock, Fresh);
    }

    /// <summary>It was slow once, and left out of a rotation long ago.</summary>
    [Fact]
    public void Who_was_left_out_of_an_earlier_rotation_is_waited_for_where_the_secret_is_replaced()
    {
        var flock = SealedFlock.Of(5, 14);
        var slow = SealedFlock.MemberOf(flock);
        SealedFlock.Place(flock, SealedFlock.LeaderOf(flock), OrderKind.RotateKeys, OrderNodes.Write([slow.Id]));
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 2), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(100));
        flock.Filter = (_, to, bytes) => to != slow.Address || bytes.Length < 400;
        Replace(flock, Fresh);
        flock.Run(TimeSpan.FromSeconds(3));
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && SealedFlock.HaveKeys(flock, 3), SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    /// <summary>What it had on disk of the first time went before the file that it was given.</summary>
    [Fact]
    public void A_node_that_was_off_while_the_secret_was_replaced_again_comes_back_with_the_new_file()
    {
        var flock = SealedFlock.Of(5, 7);
        Replace(flock, [.. Enumerable.Repeat((byte)98, 32)]);
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 2), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        var off = SealedFlock.MemberOf(flock);
        off.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(20));
        Replace(flock, Fresh);
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 3), SealedFlock.Patience), SealedFlock.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(70));
        SealedFlock.StartAgain(flock, off, Fresh);
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && SealedFlock.HaveKeys(flock, 3), SealedFlock.Patience), SealedFlock.Describe(flock));
    }

    [Fact]
    public void A_thiefs_secret_under_the_commitment_to_the_operators_is_not_taken()
    {
        var flock = SealedFlock.Of(3, 1);
        var (leader, thief) = (SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock));
        var (honest, own) = (thief.Machine.OfferSecret(flock.Now, Fresh)!, thief.Machine.OfferSecret(flock.Now, new byte[32])!);
        byte[] spliced = [.. own.Payload.Span[..^32], .. honest.Payload.Span[^32..]];
        Assert.True((honest with { Payload = spliced }).IsCommittedTo(new FlockCredentials("test", new BlocId("bloc"), Fresh)));

        var before = leader.Machine.Keys.SecretTag;
        Assert.True(leader.Machine.Orders.Learn(flock.Order(thief, OrderKind.ReplaceSecret, spliced)));
        Assert.True(flock.RunUntil(() => SealedFlock.HaveKeys(flock, 2), SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.All(flock.Living, node => Assert.Equal(before, node.Machine.Keys.SecretTag));
    }

    internal static void Replace(TestFlock flock, byte[] secret)
    {
        var leader = SealedFlock.LeaderOf(flock);
        SealedFlock.Place(flock, leader, OrderKind.ReplaceSecret, leader.Machine.OfferSecret(flock.Now, secret)!.Payload.ToArray());
    }

    private static void AssertOpensTo(TestFlock flock, byte[] secret)
    {
        flock.Run(TimeSpan.FromSeconds(70));
        var fresh = flock.Start(51, secret: secret);
        Assert.True(flock.RunUntil(() => fresh.Machine.Keys.Generation > 1, SealedFlock.Patience), SealedFlock.Describe(flock));
    }
}
