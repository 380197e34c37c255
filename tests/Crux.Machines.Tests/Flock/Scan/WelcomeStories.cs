using Crux.Machines.Flock;
using Crux.Machines.Flock.Scan;

namespace Crux.Machines.Tests.Flock.Scan;

/// <summary>Very many find the same member at the same moment.</summary>
public sealed class WelcomeStories
{
    private const int Members = 20, TooMany = 16;

    [Fact]
    public void Those_who_are_too_many_are_told_of_a_few_others_and_get_on_without_the_one_that_they_found()
    {
        var flock = new TestFlock(31) { Options = new FlockOptions { Ranges = [ContactStories.Deserted], Contacts = [TestFlock.AddressOf(1)] } };
        var members = flock.Start(Enumerable.Range(1, Members));
        var found = members[0];
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(10)), DiscoveryStories.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(2));

        // Until the welcomes have come, so that a newcomer knows what its own one said.
        flock.Filter = (from, to, _) => from == found || to == found.Address;
        var newcomers = flock.Start(Enumerable.Range(Members + 1, Introductions.WelcomeBurst + TooMany));
        var firstKnown = new Dictionary<TestNode, int>();
        flock.Sniffer = (from, _, _) =>
        {
            if (from.Machine.State.View.LiveCount is > 1 and var count)
                firstKnown.TryAdd(from, count);
        };
        Assert.True(flock.RunUntil(() => newcomers.All(firstKnown.ContainsKey), TimeSpan.FromSeconds(1)));

        var redirected = newcomers.Where(node => firstKnown[node] == 2 + Introductions.RedirectMembers).ToList();
        // Whose sweep happens to begin at the contact is welcomed twice.
        Assert.InRange(redirected.Count, TooMany - 2, TooMany + 2);

        flock.Filter = (from, to, _) => from != found && to != found.Address;
        Assert.True(flock.RunUntil(() => redirected.TrueForAll(node => members.All(member => node.Machine.Holds(member.Address))), TimeSpan.FromSeconds(2)));
    }
}
