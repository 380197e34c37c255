using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock;

/// <summary>Where addresses are sparse, an operator names some.</summary>
public sealed class ContactStories
{
    // A daemon always has a range too, be nobody there.
    internal static readonly AddressRange Deserted = new(0x7F020000, 22);

    [Fact]
    public void Two_nodes_in_different_ranges_meet_by_one_contact()
    {
        var flock = new TestFlock(31) { Options = new FlockOptions { Ranges = [Deserted], Contacts = [TestFlock.AddressOf(200)] } };
        var (asker, asked) = (flock.Start(1), flock.Start(200));
        Assert.True(flock.RunUntil(() => SeeEachOther(flock), TimeSpan.FromSeconds(1)), DiscoveryStories.Describe(flock));
        Assert.Equal(2, asker.View.Members.Length);
        Assert.Equal(2, asked.View.Members.Length);
    }

    [Fact]
    public void One_contact_that_answers_is_enough_to_meet_all()
    {
        var flock = new TestFlock(32) { Options = new FlockOptions { Ranges = [Deserted], Contacts = [TestFlock.AddressOf(250), TestFlock.AddressOf(251), TestFlock.AddressOf(9)] } };
        flock.Start([1, 60, 120, 180, 9]);
        Assert.True(flock.RunUntil(() => SeeEachOther(flock), TimeSpan.FromSeconds(1)), DiscoveryStories.Describe(flock));
    }

    [Fact]
    public void A_contact_that_comes_up_late_is_found()
    {
        var flock = new TestFlock(33) { Options = new FlockOptions { Ranges = [Deserted], Contacts = [TestFlock.AddressOf(9)] } };
        flock.Start([1, 2]);
        flock.Run(TimeSpan.FromMinutes(2));
        Assert.All(flock.Nodes, node => Assert.Single(node.View.Members));
        flock.Start(9);
        Assert.True(flock.RunUntil(() => SeeEachOther(flock), TimeSpan.FromSeconds(1)), DiscoveryStories.Describe(flock));
    }

    /// <summary>Each member looks at its own part of all addresses, and of one address most have none: it was looked at once in a sweep by ranks.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Length", "Long")]
    public void A_contact_that_was_forgotten_is_found_soon_however_many_members_there_are(ulong seed)
    {
        var flock = new TestFlock(seed) { Options = new FlockOptions { Ranges = [Deserted], Contacts = [TestFlock.AddressOf(9)], TombstoneLife = TimeSpan.FromSeconds(5) } };
        var contact = flock.Start(9);
        flock.Start(Enumerable.Range(20, 120));
        Assert.True(flock.RunUntil(flock.IsAtOneInNumber, TimeSpan.FromSeconds(20)), DiscoveryStories.Describe(flock));
        contact.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(40));
        flock.Start(9);
        Assert.True(flock.RunUntil(flock.IsAtOneInNumber, TimeSpan.FromSeconds(4)), DiscoveryStories.Describe(flock));
    }

    [Fact]
    public void A_contact_without_a_port_is_asked_at_the_flocks_own()
    {
        var flock = new TestFlock(34) { Options = new FlockOptions { Ranges = [Deserted], Contacts = [TestFlock.AddressOf(9).WithPort(0)] } };
        flock.Start([1, 9]);
        Assert.True(flock.RunUntil(() => SeeEachOther(flock), TimeSpan.FromSeconds(1)), DiscoveryStories.Describe(flock));
    }

    [Fact]
    public void A_contact_within_a_wide_range_does_not_wait_for_its_turn()
    {
        var flock = new TestFlock(35) { Options = new FlockOptions { Ranges = [AddressRange.Around(TestFlock.Range.First, 16)], Contacts = [TestFlock.AddressOf(9)] } };
        flock.Start([1, 9]);
        Assert.True(flock.RunUntil(() => SeeEachOther(flock), TimeSpan.FromSeconds(1)), DiscoveryStories.Describe(flock));
    }

    [Theory, InlineData(1), InlineData(40)]
    public void A_group_asks_for_a_contact_that_is_gone_as_often_as_one_node_does(int members)
    {
        var flock = new TestFlock(36) { Options = new FlockOptions { Ranges = [TestFlock.Range], Contacts = [TestFlock.AddressOf(200)] } };
        flock.Start(Enumerable.Range(1, members));
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.InRange(CountSent(flock, (_, to) => to == TestFlock.AddressOf(200), TimeSpan.FromSeconds(30)), 90, 150);
    }

    /// <summary>It may be the only one that has them.</summary>
    [Fact]
    public void A_newcomer_gets_through_its_contacts_once_before_it_counts_on_the_group()
    {
        var flock = new TestFlock(38) { Options = new FlockOptions { Ranges = [TestFlock.Range], Contacts = [.. Enumerable.Range(1, 30).Select(host => Deserted.At((uint)host, 23123))] } };
        var (newcomer, asked) = (flock.Start(Enumerable.Range(1, 40))[^1], new HashSet<NetAddress>());
        Assert.Equal(30, CountSent(flock, (from, to) => from == newcomer && Deserted.Contains(to) && asked.Add(to), TimeSpan.FromSeconds(10)));
    }

    /// <summary>Thousands may wait, and all know the same few.</summary>
    [Fact]
    public void Who_waits_for_approval_leaves_its_contact_in_peace_and_gets_in_at_once_afterwards()
    {
        var flock = SealedFlock.InService(3, 37, new FlockOptions { Ranges = [Deserted], Contacts = [TestFlock.AddressOf(1)] });
        SealedFlock.Seal(flock, [.. flock.Nodes]);
        SealedFlock.Approve(flock, flock.Nodes[0], [.. flock.Nodes.Select(node => node.Id)]);
        flock.Run(TimeSpan.FromSeconds(5));
        var waiting = flock.Start(9);
        flock.Run(TimeSpan.FromMinutes(5));
        Assert.InRange(CountSent(flock, (from, to) => from == waiting && to == TestFlock.AddressOf(1), TimeSpan.FromMinutes(5)), 1, 150);
        SealedFlock.Place(flock, flock.Nodes[1], OrderKind.Approve, OrderNodes.Write([waiting.Id]));
        Assert.True(flock.RunUntil(() => SeeEachOther(flock), TimeSpan.FromSeconds(3)), SealedFlock.Describe(flock));
    }

    private static bool SeeEachOther(TestFlock flock) => flock.Living.All(node => node.View.Members.Length == flock.Living.Count());

    private static int CountSent(TestFlock flock, Func<TestNode, NetAddress, bool> counts, TimeSpan span)
    {
        var sent = 0;
        flock.Sniffer = (from, to, _) => sent += counts(from, to) ? 1 : 0;
        flock.Run(span);
        return sent;
    }
}
