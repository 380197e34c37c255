using Crux.Machines.Flock.Detection;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>Of three racks two don't hear each other, and the third hears both.</summary>
[Trait("Length", "Long")]
public sealed class EstrangementStories
{
    private const int Rack = 10;

    /// <summary>Each took the other for unreachable, heard through the third that it lived, and began again: some 400 refutations a minute, for good.</summary>
    [Fact]
    public void Views_calm_down_while_the_link_is_dead_and_are_one_when_it_is_mended()
    {
        var flock = LongApart();
        var before = Refutations();

        flock.Run(TimeSpan.FromMinutes(1));

        Assert.InRange(Refutations() - before, 0, 2 * Rack);
        flock.Filter = null;
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(5)), DiscoveryStories.Describe(flock));

        long Refutations() => flock.Nodes.Sum(node => node.Machine.Counters.Refutations);
    }

    [Fact]
    public void A_death_in_any_rack_is_found_meanwhile()
    {
        var flock = LongApart();
        foreach (var dead in flock.Nodes.Chunk(Rack).Select(rack => rack[0]))
        {
            dead.IsDead = true;
            Assert.True(flock.RunUntil(() => flock.Living.All(node => node.View.Find(dead.Id)?.Status != MemberStatus.Alive), TimeSpan.FromSeconds(15)), DiscoveryStories.Describe(flock));
        }
    }

    /// <summary>Most members never speak to each other, and hear of each return through others.</summary>
    [Fact]
    public void Splits_that_heal_estrange_nobody()
    {
        var flock = DepartureStories.Settled(60, 1);
        for (var split = 0; split < Estrangement.Refutations; split++)
        {
            flock.Nodes[..30].ForEach(node => node.Island = 1);
            flock.Run(TimeSpan.FromSeconds(20));
            flock.Nodes.ForEach(node => node.Island = 0);
            Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(15)), DiscoveryStories.Describe(flock));
        }

        Assert.Equal(0, flock.Nodes.Sum(node => flock.Nodes.Count(other => other != node && Estrangement.RespiteUntil(node.Machine.State.View.Find(other.Address)!) > flock.Now)));
    }

    private static TestFlock LongApart()
    {
        var flock = DepartureStories.Settled(3 * Rack, 1);
        flock.Run(TimeSpan.FromSeconds(10));
        flock.Filter = (from, to, _) => RackOf(from.Address) + RackOf(to) != 1;
        flock.Run(TimeSpan.FromMinutes(2));
        return flock;
    }

    private static int RackOf(NetAddress address) => (TestFlock.HostOf(address) - 1) / Rack;
}
