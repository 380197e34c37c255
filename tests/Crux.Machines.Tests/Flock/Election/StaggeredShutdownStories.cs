using Crux.Machines.Flock.Election;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>Nodes are stopped one after the other, so the last one ends as the only voter, and the others hold older sets.</summary>
public sealed class StaggeredShutdownStories
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Theory, InlineData(3, 1), InlineData(3, 2), InlineData(3, 3), InlineData(5, 1), InlineData(5, 2)]
    public void Every_node_names_the_one_that_stopped_last_and_accepts_a_refounding(int count, ulong seed)
    {
        var (flock, last) = RestartAllButLast(count, seed);

        Assert.Null(VoterStories.LeaderOf(flock));
        Assert.All(flock.Living, node =>
        {
            Assert.True(node.Machine.Election.LacksMajority, VoterStories.Describe(flock));
            Assert.Equal(
                [last.Address],
                node.Machine.Election.Voters.Where(voter => voter.Presence != VoterPresence.Here)
                    .Select(voter => voter.Address)
            );
        });
        RefoundingStories.Refound(flock, flock.Living.First());
        Assert.True(
            flock.RunUntil(() => VoterStories.LeaderOf(flock) is not null && flock.IsAtOne(), Patience),
            VoterStories.Describe(flock)
        );
    }

    [Fact]
    public void They_elect_when_the_last_one_is_back()
    {
        var (flock, last) = RestartAllButLast(3, 1);

        flock.Start(TestFlock.HostOf(last.Address));

        Assert.True(
            flock.RunUntil(
                () =>
                    VoterStories.LeaderOf(flock) is not null
                    && flock.Living.All(node => node.Machine.Election is { VotersHere: 3, UnledSince: null }),
                Patience
            )
        );
    }

    private static (TestFlock Flock, TestNode Last) RestartAllButLast(int count, ulong seed)
    {
        var flock = DepartureStories.Settled(count, seed);
        flock.Run(TimeSpan.FromSeconds(10));
        var nodes = flock.Nodes.ToList();
        foreach (var node in nodes)
        {
            flock.Stop(node);
            flock.Run(TimeSpan.FromSeconds(2));
        }
        flock.Start(Enumerable.Range(1, count - 1));
        flock.Run(TimeSpan.FromSeconds(30));
        return (flock, nodes[^1]);
    }
}
