using Crux.Linux;
using Crux.Node.Confab;

namespace Crux.Node.Tests.Confab;

public sealed class MachineAddressesTests
{
    private static readonly NetAddress[] Listed = [Of("127.0.0.1"), Of("10.1.5.3"), Of("fd00:1::5:3")];

    [Theory]
    [InlineData("10.1.5.3:23123", true)]
    [InlineData("[fd00:1::5:3]:23123", true)]
    [InlineData("10.1.5.4:23123", false)]
    [InlineData("[fd00:1::5:4]:23123", false)]
    [InlineData("127.66.0.7:23123", true)]
    public void An_address_is_there_where_it_is_listed_or_loopback(string own, bool isThere) =>
        Assert.Equal(isThere, MachineAddresses.Include(Of(own), () => Listed));

    [Fact]
    public void A_list_that_could_not_be_had_tells_of_no_loss() =>
        Assert.True(MachineAddresses.Include(Of("10.1.5.3:23123"), () => []));

    [Fact]
    public void All_that_a_node_could_be_started_at_are_listed() =>
        Assert.Subset(MachineAddresses.List().ToHashSet(), LocalInterface.List().Select(local => local.Address).ToHashSet());

    private static NetAddress Of(string text) => NetAddress.TryParse(text, out var address) ? address : throw new ArgumentException(text);
}
