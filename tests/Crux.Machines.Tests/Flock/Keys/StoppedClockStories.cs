using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Virtual machines that were paused, and their clocks with them: to them it is the others' time that has leapt.</summary>
public sealed class StoppedClockStories
{
    /// <summary>After 2,560 s a header shows the same epoch again, and the frames seemed forged. Two heard each other, and so never doubted their time.</summary>
    [Theory]
    [InlineData(1, 5, 1, 600)]
    [InlineData(2, 5, 1, 600)]
    [InlineData(1, 5, 1, 2_560)]
    [InlineData(1, 5, 2, 600)]
    [InlineData(2, 5, 2, 2_560)]
    [InlineData(1, 24, 2, 2_000)]
    public void Machines_whose_clocks_stood_still_hear_the_flock_again(ulong seed, int nodes, int paused, int seconds) =>
        AssertWhole(AfterPause(seed, nodes, paused, TimeSpan.FromSeconds(seconds)));

    /// <summary>Who can read its leader takes nobody's word for a later time, and the others can't go back.</summary>
    [Fact]
    public void Where_those_are_the_leader_and_most_voters_new_keys_bring_the_others_back()
    {
        var flock = AfterPause(seed: 1, nodes: 5, paused: 4, TimeSpan.FromMinutes(10), withLeader: true);
        Assert.Equal(2, flock.Nodes.DistinctBy(node => node.Machine.Keys.Epoch).Count());

        SealedFlock.Place(flock, SealedFlock.LeaderOf(flock), OrderKind.RotateKeys);

        AssertWhole(flock);
    }

    private static TestFlock AfterPause(ulong seed, int nodes, int paused, TimeSpan pause, bool withLeader = false)
    {
        var flock = SealedFlock.Of(nodes, seed);
        var leader = SealedFlock.LeaderOf(flock);
        foreach (var node in flock.Nodes.OrderBy(node => withLeader ? node != leader : node == leader).Skip(paused))
        {
            var time = node.Machine.State.Gate.Ring.Active!.Time;
            Assert.True(time.Set(flock.Now, time.Elapsed(flock.Now) + pause));
        }
        flock.Run(TimeSpan.FromSeconds(30));
        return flock;
    }

    private static void AssertWhole(TestFlock flock)
    {
        Assert.True(flock.RunUntil(flock.IsAtOne, SealedFlock.Patience), SealedFlock.Describe(flock));
        Assert.False(flock.RunUntil(() => flock.Living.Any(node => node.Alive < flock.Nodes.Count), TimeSpan.FromSeconds(10)), SealedFlock.Describe(flock));
    }
}
