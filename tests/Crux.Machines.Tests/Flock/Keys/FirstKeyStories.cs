using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using static Crux.Machines.Tests.Flock.SealedFlock;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>A sealed flock that has no keys in use, as after a power cut, comes to have some (ADR 0082).</summary>
public sealed class FirstKeyStories
{
    /// <summary>Nobody granted but the few who had the generation before, and the others asked by chance until they hit one of those.</summary>
    [Theory, InlineData(1), InlineData(2)]
    public void Members_that_have_missed_a_generation_pass_the_next_one_on(ulong seed)
    {
        var flock = AfterTwoPowerCuts(seed, out var voters);
        // As among thousands, where few hit a voter.
        var lucky = flock.Living.Where((node, i) => i % 4 == 0 || voters.Contains(node.Id)).Select(node => node.Address).ToHashSet();
        flock.Filter = (from, to, frame) => PlainFrame.KindOf(frame) != MessageKind.KeyGrant || !voters.Contains(from.Id) || lucky.Contains(to);
        Assert.True(flock.RunUntil(() => HaveKeys(flock, 3), TimeSpan.FromSeconds(20)), Describe(flock));
    }

    [Fact]
    public void They_do_not_before_they_have_compared_orders_under_that_generation()
    {
        var flock = AfterTwoPowerCuts(1, out var voters);
        flock.Filter = (_, _, frame) => PlainFrame.KindOf(frame) != MessageKind.Orders || !FrameHeader.Read(frame).IsTransient;
        Assert.True(flock.RunUntil(() => HaveKeys(flock, 3), Patience), Describe(flock));
        Assert.DoesNotContain(flock.Living, node => node.Machine.State.Admission.IsCurrent && !voters.Contains(node.Id));
    }

    /// <summary>Each looked for the others among the few members whose keys it happened to have, for ever.</summary>
    [Theory, InlineData(2), InlineData(3)]
    [Trait("Length", "Long")]
    public void Voters_that_have_all_moved_find_each_other_where_members_are_too_many_to_be_acquainted(ulong seed)
    {
        const int count = 250;
        var flock = InService(count, seed, new FlockOptions { Ranges = [TestFlock.Range], AcquaintedMembers = 8 });
        Seal(flock, [.. flock.Nodes]);
        flock.Nodes.ForEach(node => node.IsDead = true);
        for (var host = 1; host <= count; host++)
            flock.Start(1 + host, identity: (ulong)host);
        Assert.True(flock.RunUntil(() => HaveKeys(flock, 2), Patience), Describe(flock));
    }

    // In between the voters alone had power, and made the second generation.
    private static TestFlock AfterTwoPowerCuts(ulong seed, out HashSet<NodeId> voters)
    {
        var flock = Of(40, seed);
        var all = flock.Nodes.ToList();
        var ids = voters = [.. LeaderOf(flock).Machine.Election.Voters.Select(voter => voter.Id)];
        all.ForEach(node => node.IsDead = true);
        all.FindAll(node => ids.Contains(node.Id)).ForEach(node => StartAgain(flock, node));
        Assert.True(flock.RunUntil(() => HaveKeys(flock, 2), Patience), Describe(flock));
        flock.Nodes.ForEach(node => node.IsDead = true);
        all.ForEach(node => StartAgain(flock, node));
        return flock;
    }
}
