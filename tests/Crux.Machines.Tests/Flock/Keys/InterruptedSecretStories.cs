using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Members keep their old flock files, and fail at the worst moments while the secret is replaced, or after.</summary>
public sealed class InterruptedSecretStories
{
    private static readonly byte[] Fresh = [.. Enumerable.Repeat((byte)99, 32)], Later = [.. Enumerable.Repeat((byte)98, 32)];
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(70);

    /// <summary>It read the others, and answered under the secret that they had given up.</summary>
    [Theory, InlineData(5), InlineData(20)]
    public void Who_has_the_new_secret_and_is_cut_off_before_it_is_in_use_comes_back(int nodes)
    {
        var flock = HalfReplaced(nodes);
        var away = SealedFlock.MemberOf(flock);
        (away.Island, flock.Filter) = (1, null);
        flock.Run(2 * Farewell);

        away.Island = 0;

        AssertWholeUnderNewSecret(flock);
    }

    /// <summary>One went by the new secret, and the other waited for a leader to say so.</summary>
    [Fact]
    public void Of_two_the_leader_may_restart_before_the_new_secret_is_in_use()
    {
        var flock = HalfReplaced(2);

        SealedFlock.StartAgain(flock, SealedFlock.LeaderOf(flock));
        flock.Filter = null;

        AssertWholeUnderNewSecret(flock);
    }

    /// <summary>Its keys brought no secret. Each member went back to its flock file with its next start, and in the end the old secret let anybody in.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public void A_leader_that_missed_a_rotation_and_is_elected_after_a_power_cut_keeps_the_new_secret(bool hasNewFile)
    {
        var (flock, off) = OneMissedARotation();
        flock.Filter = (from, _, bytes) => from.Id == off.Id || PlainFrame.KindOf(bytes) != MessageKind.Canvass;
        SealedFlock.CutPower(flock);
        SealedFlock.StartAgain(flock, off, hasNewFile ? Fresh : null);
        AssertWholeUnderNewSecret(flock);
        Assert.Equal(off.Id, SealedFlock.LeaderOf(flock).Id);
        flock.Filter = null;
        flock.Run(Farewell);

        SealedFlock.LeaderOf(flock).IsDead = true;
        SealedFlock.CutPower(flock);

        AssertWholeUnderNewSecret(flock);
    }

    /// <summary>The notice on its disk named none of the keys beside it.</summary>
    [Theory, InlineData(2), InlineData(70)]
    public void Who_restarts_between_a_notice_and_its_keys_keeps_the_new_secret(int seconds)
    {
        var (flock, off) = OneMissedARotation();
        flock.Filter = (_, _, bytes) => PlainFrame.KindOf(bytes) != MessageKind.KeyGrant;
        var back = SealedFlock.StartAgain(flock, off);
        flock.Run(TimeSpan.FromSeconds(seconds));

        SealedFlock.StartAgain(flock, back);
        flock.Filter = null;

        AssertWholeUnderNewSecret(flock);
    }

    /// <summary>What it has on disk is of the secret before, and must not come back with its second start.</summary>
    [Fact]
    public void Who_was_given_a_later_flock_file_goes_by_that_until_it_has_keys()
    {
        var (flock, off) = OneMissedARotation();
        ReplacedSecretStories.Replace(flock, Later);
        flock.Run(Farewell);
        flock.Filter = (_, _, bytes) => PlainFrame.KindOf(bytes) != MessageKind.KeyGrant;
        var back = SealedFlock.StartAgain(flock, off, Later);
        flock.Run(TimeSpan.FromSeconds(2));

        back = SealedFlock.StartAgain(flock, back, Later);

        Assert.Equal(SealedFlock.LeaderOf(flock).Machine.Keys.SecretTag, back.Machine.Keys.SecretTag);
    }

    [Fact]
    public void Nor_does_a_thief_of_the_secret_before_talk_it_out_of_that()
    {
        var flock = HalfReplaced(3);
        flock.Nodes.ForEach(node => node.IsDead = true);
        var back = SealedFlock.StartAgain(flock, flock.Nodes[0], Later);
        var tag = back.Machine.Keys.SecretTag;

        flock.Start(9, secret: Fresh);
        flock.Run(TimeSpan.FromSeconds(20));

        Assert.Equal(tag, back.Machine.Keys.SecretTag);
    }

    // All have the new secret on disk, and the leader does not hear of it.
    private static TestFlock HalfReplaced(int nodes)
    {
        var flock = SealedFlock.Of(nodes, seed: 1);
        flock.Filter = (_, _, bytes) => PlainFrame.KindOf(bytes) != MessageKind.KeyHolds;
        ReplacedSecretStories.Replace(flock, Fresh);
        flock.Run(TimeSpan.FromSeconds(4));
        Assert.All(flock.Living, node => Assert.True(node.Machine.Keys.Generation == 1 && node.Machine.State.Gate.Ring.BringsJoinKey));
        return flock;
    }

    private static (TestFlock Flock, TestNode Off) OneMissedARotation()
    {
        var flock = HalfReplaced(3);
        flock.Filter = null;
        flock.Run(Farewell);
        var off = SealedFlock.MemberOf(flock);
        off.IsDead = true;
        SealedFlock.Place(flock, SealedFlock.LeaderOf(flock), OrderKind.RotateKeys);
        flock.Run(Farewell);
        Assert.True(SealedFlock.HaveKeys(flock, 3), SealedFlock.Describe(flock));
        return (flock, off);
    }

    private static void AssertWholeUnderNewSecret(TestFlock flock)
    {
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.All(node => node.Machine.Keys is { Generation: > 1, Next: 0 }), SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.All(flock.Living, node => Assert.Equal(node.Machine.OfferSecret(flock.Now, Fresh)!.Tag, node.Machine.Keys.SecretTag));
    }
}
