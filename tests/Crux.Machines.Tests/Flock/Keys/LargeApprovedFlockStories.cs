using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;
using static Crux.Machines.Tests.Flock.SealedFlock;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Where members are too many to be acquainted, or to be named, each knows only a few of those who were there when approval began.</summary>
public sealed class LargeApprovedFlockStories
{
    /// <summary>It took them for nodes that wait for approval, and went on without. Who misses a new secret so is out.</summary>
    [Fact]
    public void A_later_leader_waits_with_new_keys_for_members_that_it_did_not_know_then()
    {
        var flock = Approving();
        var leader = LeaderOf(flock);
        TestNode? late = null;
        for (var deaths = 0; late is null && deaths < 4; deaths++)
        {
            leader.IsDead = true;
            flock.Run(TimeSpan.FromSeconds(90));
            leader = LeaderOf(flock);
            late = flock.Living.FirstOrDefault(node => leader.Machine.State.Admission.Waits(node.Id) && !leader.Machine.State.Gate.HasKeys(node.Machine.State.Gate.Salt));
        }
        Assert.NotNull(late);
        flock.Filter = (_, to, frame) => to != late.Address || PlainFrame.KindOf(frame) != MessageKind.KeyGrant;

        Place(flock, leader, OrderKind.RotateKeys);
        flock.Run(TimeSpan.FromSeconds(10));

        Assert.Equal([late.Address], leader.Machine.Keys.Missing);
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => HaveKeys(flock, 2), Patience), Describe(flock));
    }

    [Fact]
    public void A_member_that_was_off_during_a_rotation_finds_one_who_knows_it()
    {
        var flock = Approving();
        var sleeper = MemberOf(flock);
        sleeper.IsDead = true;
        Place(flock, LeaderOf(flock), OrderKind.RotateKeys);
        flock.Run(TimeSpan.FromSeconds(90));

        StartAgain(flock, sleeper);

        Assert.True(flock.RunUntil(() => HaveKeys(flock, 2) && flock.IsAtOneInNumber(), Patience), Describe(flock));
    }

    private static TestFlock Approving()
    {
        var flock = InService(120, 1, new FlockOptions { Ranges = [TestFlock.Range], AcquaintedMembers = 8 });
        Seal(flock, [.. flock.Nodes]);
        Place(flock, LeaderOf(flock), OrderKind.Admission, 1);
        flock.Run(TimeSpan.FromSeconds(5));
        return flock;
    }
}
