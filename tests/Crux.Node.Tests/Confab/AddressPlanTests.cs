using System.Net;
using Crux.Linux;
using Crux.Machines.Flock;
using Crux.Node.Confab;

namespace Crux.Node.Tests.Confab;

public sealed class AddressPlanTests
{
    private static readonly LocalInterface Lo = Of("lo", "127.0.0.1", 8, isLoopback: true);
    private static readonly LocalInterface Eth0 = Of("eth0", "10.1.5.3", 24);
    private static readonly LocalInterface Eth1 = Of("eth1", "10.2.5.3", 16);
    private static readonly LocalInterface LinkLocal = Of("eth2", "169.254.1.1", 16);
    private static readonly LocalInterface Lo6 = Of("lo", "::1", 128, isLoopback: true);
    private static readonly LocalInterface Eth6 = Of("eth0", "fd00:1::5:3", 64);
    private static readonly LocalInterface LinkLocal6 = Of("eth0", "fe80::5:3", 64);

    [Fact]
    public void The_one_address_that_others_can_reach_is_taken()
    {
        var plan = AddressPlan.Make(null, 23123, [], [], [Lo, LinkLocal, Eth0]);
        Assert.Equal("10.1.5.3:23123", plan.Address.ToString());
        Assert.Equal("10.1.5.0/24", Assert.Single(plan.Neighbourhood).ToString());
    }

    [Fact]
    public void A_wide_prefix_is_narrowed_to_a_22()
    {
        var plan = AddressPlan.Make("10.2.5.3", 23123, [], [], [Lo, Eth0, Eth1]);
        Assert.Equal("10.2.4.0/22", Assert.Single(plan.Neighbourhood).ToString());
    }

    [Fact]
    public void Several_addresses_are_named_with_the_option_that_chooses()
    {
        var error = Assert.Throws<ConfabException>(() => AddressPlan.Make(null, 23123, [], [], [Lo, Eth0, Eth1]));
        Assert.Contains("eth0 10.1.5.3/24, eth1 10.2.5.3/16", error.Message, StringComparison.Ordinal);
        Assert.Contains("--address", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_several_addresses_the_one_by_which_the_machine_reaches_the_world_is_taken()
    {
        Assert.Equal("10.2.5.3:23123", AddressPlan.Make(null, 23123, [], [], [Lo, Eth0, Eth1 with { IsWayOut = true }]).Address.ToString());
        Assert.Equal("10.2.5.3:23123", AddressPlan.Make(null, 23123, [], [], [Lo, Eth1 with { IsInner = true, IsWayOut = true }, Eth0]).Address.ToString());
    }

    [Fact]
    public void A_bridge_of_containers_is_not_taken_for_the_way_to_others_even_where_there_is_no_other()
    {
        var docker = Of("docker0", "172.17.0.1", 16) with { IsInner = true };
        Assert.Equal("10.1.5.3:23123", AddressPlan.Make(null, 23123, [], [], [Lo, docker, Eth0]).Address.ToString());
        Assert.Contains("bring one up", Assert.Throws<ConfabException>(() => AddressPlan.Make(null, 23123, [], [], [Lo, docker])).Message, StringComparison.Ordinal);
        Assert.Equal("172.17.0.1:23123", AddressPlan.Make("172.17.0.1", 23123, [], [], [Lo, docker]).Address.ToString());
    }

    [Fact]
    public void No_address_at_all_says_what_to_do() =>
        Assert.Contains("--address", Assert.Throws<ConfabException>(() => AddressPlan.Make(null, 23123, [], [], [Lo, LinkLocal])).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("10.9.9.9")]
    [InlineData("nonsense")]
    [InlineData("fe80::1")]
    [InlineData("::ffff:10.1.5.3")]
    [InlineData("fd00:1::7")]
    public void An_address_that_is_not_ours_is_refused_with_those_that_are(string address) =>
        Assert.Contains("eth0 10.1.5.3/24", Assert.Throws<ConfabException>(() => AddressPlan.Make(address, 23123, [], [], [Lo, Eth0])).Message, StringComparison.Ordinal);

    [Fact]
    public void Every_loopback_address_is_ours()
    {
        var plan = AddressPlan.Make("127.66.0.7", 23123, [], [], [Lo]);
        Assert.Equal("127.66.0.7:23123", plan.Address.ToString());
        Assert.Equal("127.66.0.0/22", Assert.Single(plan.Neighbourhood).ToString());
    }

    [Fact]
    public void A_machine_of_ipv6_alone_has_its_one_address_there_and_looks_at_a_thousand_around_it()
    {
        var plan = AddressPlan.Make(null, 23123, [], [], [Lo, Lo6, LinkLocal, LinkLocal6, Eth6]);
        Assert.Equal("[fd00:1::5:3]:23123", plan.Address.ToString());
        Assert.Equal("fd00:1::5:0/118", Assert.Single(plan.Neighbourhood).ToString());
    }

    [Fact]
    public void A_machine_with_both_speaks_ipv4_unless_it_is_told_otherwise()
    {
        Assert.Equal("10.1.5.3:23123", AddressPlan.Make(null, 23123, [], [], [Lo, Lo6, Eth6, LinkLocal6, Eth0]).Address.ToString());
        Assert.Equal("[fd00:1::5:3]:23123", AddressPlan.Make("fd00:1::5:3", 23123, [], [], [Lo, Lo6, Eth6, LinkLocal6, Eth0]).Address.ToString());
    }

    [Fact]
    public void A_single_address_of_dhcpv6_has_neighbours_all_the_same()
    {
        Assert.Equal("fd00:1::5:0/118", Assert.Single(AddressPlan.Make(null, 23123, [], [], [Lo6, Eth6 with { PrefixLength = 128 }]).Neighbourhood).ToString());
        Assert.Equal("::1/128", Assert.Single(AddressPlan.Make("::1", 23123, [], [], [Lo6, Eth6]).Neighbourhood).ToString());
    }

    [Fact]
    public void Ranges_and_contacts_are_of_the_own_address_family()
    {
        var plan = AddressPlan.Make(null, 23123, ["fd00:1::/108", "fd00:2::/118"], ["[fd00:9::7]:4000", "fd00:9::8", "fd00:2::9"], [Lo6, Eth6]);
        Assert.Equal(["fd00:1::/108", "fd00:2::/118"], plan.Neighbourhood.Select(range => range.ToString()));
        Assert.Equal(["[fd00:2::9]:23123", "[fd00:9::7]:4000", "[fd00:9::8]:23123"], plan.Contacts.Select(contact => contact.ToString()));
        foreach (var make in (Action[])[() => AddressPlan.Make(null, 23123, ["10.7.0.0/22"], [], [Eth6]), () => AddressPlan.Make(null, 23123, ["fd00:7::/118"], [], [Eth0]), () => AddressPlan.Make(null, 23123, [], ["10.7.0.1"], [Eth6])])
            Assert.Contains("a flock speaks one of the two", Assert.Throws<ConfabException>(make).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_of_one_link_is_refused_though_it_is_this_machines_own() =>
        Assert.Contains("eth0 fd00:1::5:3/64", Assert.Throws<ConfabException>(() => AddressPlan.Make("fe80::5:3", 23123, [], [], [LinkLocal6, Eth6])).Message, StringComparison.Ordinal);

    [Fact]
    public void Two_racks_that_name_each_other_count_their_addresses_alike() => Assert.Equal(
        AddressPlan.Make(null, 23123, ["10.1.6.0/24"], [], [Eth0]).Neighbourhood, AddressPlan.Make(null, 23123, ["10.1.5.0/24"], [], [Of("eth0", "10.1.6.3", 24)]).Neighbourhood);

    [Fact]
    public void Ranges_are_added_and_those_within_another_are_dropped()
    {
        var plan = AddressPlan.Make(null, 23123, ["10.1.0.0/16", "10.7.0.0/22", "10.7.1.0/24"], [], [Lo, Eth0]);
        Assert.Equal(["10.1.0.0/16", "10.7.0.0/22"], plan.Neighbourhood.Select(range => range.ToString()));
    }

    [Theory]
    [InlineData("10.1.5.0/24", "10.1.5.3:23123")]
    [InlineData("fd00:1::/108", "[fd00:1::5:3]:23123")]
    [InlineData("10.0.0.0/8", "10.2.5.3:23123")]
    [InlineData("10.9.0.0/24", "10.2.5.3:23123")]
    public void Of_several_addresses_the_one_in_the_range_goes_before_the_way_out(string range, string address) =>
        Assert.Equal(address, AddressPlan.Make(null, 23123, [range], [], [Lo, Eth0, Eth6, Eth1 with { IsWayOut = true }]).Address.ToString());

    [Theory]
    [InlineData("10.128.0.5", 32, "10.128.0.0/22")]
    [InlineData("172.31.4.5", 31, "172.31.4.0/22")]
    [InlineData("10.128.0.5", 29, "10.128.0.0/29")]
    [InlineData("203.0.113.5", 32, "203.0.113.5/32")]
    public void A_single_address_of_ipv4_has_neighbours_where_it_is_private(string address, int prefixLength, string range) =>
        Assert.Equal(range, Assert.Single(AddressPlan.Make(null, 23123, [], [], [Of("eth0", address, prefixLength)]).Neighbourhood).ToString());

    /// <summary>The second was 172.0.0.0/12, a million addresses of strangers, and the third 8.1.0.0/22.</summary>
    [Theory, InlineData("10.1.0.0"), InlineData("172.16/12"), InlineData("010.1.0.0/22")]
    public void A_range_that_cannot_be_read_is_quoted(string range) =>
        Assert.Contains($"'{range}'", Assert.Throws<ConfabException>(() => AddressPlan.Make(null, 23123, [range], [], [Eth0])).Message, StringComparison.Ordinal);

    [Fact]
    public void Contacts_count_within_the_ranges_too_each_once_and_never_the_own_address()
    {
        string[] contacts = ["10.9.0.7", "10.1.5.3", "10.1.5.8", "10.9.0.7:23123", "10.1.5.8:4000", "10.1.5.3:4000"];
        var plan = AddressPlan.Make(null, 23123, [], contacts, [Lo, Eth0]);
        Assert.Equal(["10.1.5.3:4000", "10.1.5.8:4000", "10.1.5.8:23123", "10.9.0.7:23123"], plan.Contacts.Select(contact => contact.ToString()));
    }

    [Theory]
    [InlineData("mill7", "10.1.0.7:23123")]
    [InlineData("", "10.1.0.7:23123")]
    [InlineData("23123", "10.1.0.7:23123")]
    [InlineData("010.1.0.7:4000", "10.1.0.7:23123")]
    [InlineData("10.1", "10.1.0.7:23123")]
    [InlineData("10.1.0.0/22", "10.1.0.7:23123")]
    [InlineData("10.1.0.7:65536", "10.1.0.7:23123")]
    [InlineData("0.0.0.0", "one machine")]
    [InlineData("239.1.1.1", "one machine")]
    [InlineData("255.255.255.255:1", "one machine")]
    [InlineData("::", "one machine")]
    [InlineData("ff02::1", "one machine")]
    [InlineData("fe80::1", "of one link")]
    [InlineData("fd00:1::7%2", "of one link")]
    [InlineData("::ffff:10.1.0.7", "in the form of one")]
    [InlineData("[2001:db8::1]:23123", "a flock speaks one of the two")]
    public void A_contact_that_is_no_address_of_one_machine_is_quoted_with_what_is_allowed(string contact, string words)
    {
        var error = Assert.Throws<ConfabException>(() => AddressPlan.Make(null, 23123, [], [contact], [Eth0])).Message;
        Assert.Contains($"'{contact}'", error, StringComparison.Ordinal);
        Assert.Contains(words, error, StringComparison.Ordinal);
        Assert.Contains("--contact", error, StringComparison.Ordinal);
    }

    [Fact]
    public void As_many_contacts_as_the_flock_takes_and_not_one_more()
    {
        var most = Enumerable.Range(1, FlockOptions.MaxContacts).Select(number => $"10.9.{number >> 8}.{number & 255}").ToList();
        Assert.Equal(most.Count, AddressPlan.Make(null, 23123, [], [.. most, .. most], [Eth0]).Contacts.Count);
        var error = Assert.Throws<ConfabException>(() => AddressPlan.Make(null, 23123, [], [.. most, "10.8.0.1"], [Eth0]));
        Assert.Contains("at most 1024", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_address_that_leads_to_the_contacts_goes_before_the_way_out() =>
        Assert.Equal("10.1.5.3:23123", AddressPlan.Make(null, 23123, [], ["10.9.0.7"], [Lo, Eth0, Eth1 with { IsWayOut = true }], _ => Eth0.Address).Address.ToString());

    [Theory, InlineData(false, 1), InlineData(true, 2)]
    public void A_contact_on_another_interfaces_network_is_left_out_unless_the_machine_routes(bool forwards, int contacts)
    {
        var plan = AddressPlan.Make("10.1.5.3", 23123, [], ["10.2.0.7", "10.9.0.7"], [Lo, Eth0, Eth1 with { Forwards = forwards }]);
        Assert.Equal(contacts, plan.Contacts.Count);
        Assert.True(Assert.Single(plan.OtherNetworks).IsWanted);
    }

    [Fact]
    public void A_contact_on_another_interfaces_network_is_kept_if_the_route_to_it_leaves_from_the_nodes_address()
    {
        var plan = AddressPlan.Make("10.1.5.3", 23123, [], ["10.2.0.7"], [Lo, Eth0, Eth1], _ => Eth0.Address);
        Assert.Equal((1, 0), (plan.Contacts.Count, plan.OtherNetworks.Count));
    }

    [Theory, InlineData("10.200.0.0/24", "10.200.0.7:23123"), InlineData("10.0.0.0/8", "10.1.5.3:23123"), InlineData("127.0.0.0/24", "10.1.5.3:23123")]
    public void A_routed_address_on_loopback_is_taken_if_no_other_is_in_the_range(string range, string address) =>
        Assert.Equal(address, AddressPlan.Make(null, 23123, [range], [], [Lo, Of("lo", "10.200.0.7", 32, isLoopback: true), Eth0]).Address.ToString());

    [Fact]
    public void An_interface_without_a_carrier_is_taken_if_it_is_meant_or_the_only_one()
    {
        var down = Eth0 with { IsDown = true, IsWayOut = true };
        Assert.Equal(Eth0.Address, AddressPlan.Make(null, 0, [], [], [Lo, down]).Address);
        Assert.Equal(Eth0.Address, AddressPlan.Make(null, 0, ["10.1.5.0/24"], [], [Lo, down, Eth1]).Address);
        Assert.Equal(Eth1.Address, AddressPlan.Make(null, 0, [], [], [Lo, down, Eth1]).Address);
    }

    [Fact]
    public void An_abbreviated_address_is_refused() =>
        Assert.Contains("'10.1.3'", Assert.Throws<ConfabException>(() => AddressPlan.Make("10.1.3", 23123, [], [], [Of("eth0", "10.1.0.3", 24)])).Message, StringComparison.Ordinal);

    private static LocalInterface Of(string card, string address, int prefixLength, bool isLoopback = false) =>
        new(card, NetAddress.From(IPAddress.Parse(address), 0), prefixLength, isLoopback);
}
