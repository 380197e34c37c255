namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Whatever befell a few machines, once all of them run again they come to an elected leader and to the same keys.</summary>
public sealed class DeadEndStories
{
    /// <summary>It may not grant them, since nobody told it what was ordered; and nobody else has them, to tell it or to elect with it.</summary>
    [Fact]
    public void Who_has_just_got_the_keys_from_one_that_is_then_started_anew_does_not_keep_them_to_itself_for_ever()
    {
        for (var seed = 1UL; seed <= 5; seed++)
        {
            var flock = SealedFlock.Of(2, seed);
            var holder = StartBothAnew(flock);
            Assert.True(flock.RunUntil(() => Mishaps.AreWell(flock, [.. flock.Living]), Mishaps.Patience), $"seed {seed}\n{SealedFlock.Describe(flock)}");
            // It was never in a position to say who may have the former ones.
            Assert.Equal(2U, holder.Machine.Keys.Generation);
        }
    }

    [Fact]
    public void Nor_after_restarts_pauses_crashes_partitions_and_rotations_in_any_order()
    {
        // The last two: who has the keys is current, and lacks the order that they answer.
        foreach (var seed in Enumerable.Range(1, 40).Concat([286, 376]))
        {
            var chance = new Random(seed);
            var flock = SealedFlock.Of(2 + chance.Next(4), (ulong)seed);
            flock.Loss = chance.Next(2) * 0.05;
            var nodes = flock.Nodes.ToArray();
            if (chance.Next(3) == 0)
            {
                SealedFlock.Approve(flock, nodes[0], [.. nodes.Select(node => node.Id)]);
                flock.Run(TimeSpan.FromSeconds(12));
            }
            for (var left = 3 + chance.Next(8); left > 0; left--)
                Mishaps.Strike(flock, nodes, chance);
            Mishaps.End(flock, nodes);
            Assert.True(flock.RunUntil(() => Mishaps.AreWell(flock, [.. flock.Living]), Mishaps.Patience), $"seed {seed}\n{SealedFlock.Describe(flock)}");
        }
    }

    // The second in the moment in which the first has the keys again; whatever orders might tell that one more is lost.
    private static TestNode StartBothAnew(TestFlock flock)
    {
        var leader = SealedFlock.LeaderOf(flock);
        var holder = SealedFlock.StartAgain(flock, SealedFlock.MemberOf(flock));
        flock.Filter = (_, _, _) => holder.Machine.Keys.Generation == 0;
        Assert.True(flock.RunUntil(() => holder.Machine.Keys.Generation == 1, Mishaps.Patience));
        flock.Filter = null;
        SealedFlock.StartAgain(flock, leader);
        Assert.False(holder.Machine.State.Admission.IsCurrent);
        return holder;
    }
}
