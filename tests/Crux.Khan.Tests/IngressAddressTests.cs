using System.Net;
using Crux.Contracts.Instances;

namespace Crux.Khan.Tests;

public sealed class IngressAddressTests
{
    [Fact]
    public void Addresses_of_both_families_get_one_spelling()
    {
        var list = KhanList.Read(ListOf("10.0.0.100", "FD00:0::0100"));

        Assert.Empty(list.Errors);
        Assert.Equal(["10.0.0.100", "fd00::100"], list.Ingress!.Addresses);
    }

    [Theory]
    [InlineData("10.0.0.100/24"), InlineData("10.0.0.100:80"), InlineData("10.100"), InlineData("10.0.0.010")]
    [InlineData("[fd00::1]"), InlineData("fe80::1"), InlineData("fd00::1%1"), InlineData("::ffff:10.0.0.1")]
    [InlineData("127.0.0.1"), InlineData("0.0.0.0"), InlineData("224.0.0.1"), InlineData("255.255.255.255")]
    [InlineData("shop.example"), InlineData("::"), InlineData("")]
    public void What_no_node_can_hold_is_refused(string text) => AssertRefused(ListOf(text), "that a node can hold");

    [Fact]
    public void An_address_is_refused_twice_beyond_the_limit_and_in_a_horde()
    {
        AssertRefused(ListOf("fd00::1", "fd00:0::1"), "already has this address");
        AssertRefused(ListOf([.. Enumerable.Range(1, 9).Select(last => $"10.0.0.{last}")]), "at most 8");
        AssertRefused(ListOf("10.0.0.100"), "A horde's list can't", horde: "blog");
    }

    [Theory]
    [InlineData("pid host", true)]
    [InlineData("address none", false)]
    [InlineData("address \"fd00::101\"", false)]
    [InlineData("address none\naddress \"FD00::0100\" # the shop", true)]
    public void A_consent_allows_all_addresses_until_it_names_some(string text, bool isAllowed)
    {
        var consent = ConsentRules.Parse(text, "consent");

        Assert.Empty(consent.Problem);
        Assert.Equal(isAllowed, SharedAddressRules.IsAllowed(IPAddress.Parse("fd00::100"), consent.Grants));
    }

    private static string ListOf(params string[] addresses) =>
        $"ingress on all {{\n{string.Concat(addresses.Select(address => $"  address \"{address}\"\n"))}}}\n";

    private static void AssertRefused(string text, string part, string horde = "") =>
        Assert.Contains(part, Assert.Single(KhanList.Read(text, horde).Errors).Message, StringComparison.Ordinal);
}
