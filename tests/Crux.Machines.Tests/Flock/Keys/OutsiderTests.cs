using Crux.Machines.Flock.Authority;
using static Crux.Machines.Tests.Flock.Keys.AdmissionStories;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>
/// Who waits for approval, or was revoked, is in no member's view. A member listens to the join tier from its start until 20 s after it has the flock's keys:
/// whoever asked for its view there was put into it, and all counted a member without a name. Those who wait for approval are listed, and no others.
/// </summary>
public sealed class OutsiderTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>After this no member listens to the join tier any more, and no keys of before open.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(90);

    [Fact]
    public void Who_waits_is_not_counted_by_a_flock_whose_keys_are_new()
    {
        var flock = Approving(5, 31, 0);
        var stranger = flock.Start(50);
        AssertStaysOut(flock, stranger);
        Assert.NotNull(stranger.Machine.Keys.Refused);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_starts_anew_brings_no_outsider_along(bool isRevoked)
    {
        foreach (var seed in (ulong[])[1, 2, 3])
        {
            var flock = isRevoked ? Sealed(5, seed, 0) : Approving(4, seed, 0);
            if (isRevoked)
            {
                Assert.Null(flock.Place(flock.Nodes[0], flock.Order(flock.Nodes[0], OrderKind.Revoke, OrderNodes.Write([flock.Nodes[4].Id]))));
                flock.Nodes[4].IsDead = true;
            }
            flock.Run(Calm);
            var outsider = flock.Start(5);
            flock.Run(TimeSpan.FromSeconds(10));
            flock.Stop(flock.Nodes[2]);
            var again = flock.Start(3);

            // It meets the outsider first.
            var until = flock.Now + TimeSpan.FromSeconds(2);
            flock.Filter = (sender, to, _) => flock.Now >= until || (sender == again ? to == outsider.Address : to != again.Address || sender == outsider);
            AssertStaysOut(flock, outsider);
            Assert.True(flock.IsAtOne([.. flock.Living.Where(node => node != outsider)]), $"seed {seed}: {Describe(flock)}");
        }
    }

    [Fact]
    public void Who_came_after_approval_began_is_back_at_once_and_takes_no_member_for_one_that_waits()
    {
        var flock = Approving(5, 33, 0);
        var late = flock.Start(20);
        Approve(flock, late.Id);
        flock.Run(Calm);
        flock.Stop(late);

        var again = flock.Start(20);

        Assert.True(flock.RunUntil(() => again.Machine.KeyTime.Generation > 0 && again.View.Size == 6, TimeSpan.FromSeconds(1)), Describe(flock));
        Assert.NotEmpty(again.Machine.State.Admission.Pending);
        Assert.Empty(again.Machine.Keys.Pending);
    }

    // Members are asked by address: their snapshots name only those who have introduced themselves.
    private static void AssertStaysOut(TestFlock flock, TestNode outsider)
    {
        var members = flock.Living.Where(node => node != outsider).ToList();
        // It has heard of them all, as it does sooner or later, and so asks each for its view.
        foreach (var member in members)
            outsider.Machine.State.View.Put(member.Machine.State.Me.Record, flock.Now);
        Assert.False(flock.RunUntil(() => members.Exists(node => node.Machine.Holds(outsider.Address)), Patience), Describe(flock));
    }
}
