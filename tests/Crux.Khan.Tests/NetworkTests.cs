using Crux.Khan.Model;

namespace Crux.Khan.Tests;

/// <summary><c>network</c>, <c>publish</c>, names and <c>drain</c>.</summary>
public sealed class NetworkTests
{
    private const string List = """
        run shop1 x3 {
          port http = 80
          port dns = 53 publish 5353
          port stats = 53 udp publish 5353
          port any publish
          uses db1 as DB
          uses "crux://bank/db1" as "db.bank"
          uses mq1 as 127.0.0.1:9000
          check tcp on http
          drain within 0s
          network private
        }

        """;

    [Fact]
    public void All_settings_are_read_in_any_order_and_only_published_ports_are_the_nodes()
    {
        var program = KhanList.Read(List).Services[0].Program;

        Assert.True(
            program.Network
                is { IsPrivate: true, DrainWithin.Ticks: 0, Names: [("db1", "db"), ("crux://bank/db1", "db.bank")] }
        );
        Assert.Equal(
            [new("dns", false, 5353), new("stats", true, 5353), new PortOptions("any", false, 0)],
            program.Network.Ports
        );
        Assert.Equal([5353], program.FixedPorts);
        Assert.Equal(List, KhanFormatter.Format(List));
    }

    [Theory]
    [InlineData("network private", "network privat", "Expected 'private' or 'host'")]
    [InlineData("dns = 53", "dns = 80", "already uses port 80")]
    [InlineData("any publish", "any publish 80", "already uses port 80")]
    [InlineData("any publish", "any = 81 publish 5353", "already publishes port 5353")]
    [InlineData("any publish", "any publish 70000", "port number")]
    [InlineData("as DB", "as db:5432", "has no port")]
    [InlineData("as DB", "as localhost", "can't be used here")]
    [InlineData("as DB", "as \"db 1\"", "not a host name")]
    [InlineData("as DB", "as 127.0.0.1", "can't be the address")]
    [InlineData("\"db.bank\"", "db", "conflicts")]
    [InlineData("on http", "on stats", "can't use a UDP port")]
    [InlineData("within 0s", "30s", "within")]
    public void A_mistake_is_named(string right, string wrong, string message) =>
        Assert.Contains(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors, error =>
            error.Message.Contains(message, StringComparison.Ordinal)
        );

    [Fact]
    public void Without_a_private_network_each_setting_that_needs_one_says_so()
    {
        var errors = KhanList.Read(List.Replace("network private", "network host", StringComparison.Ordinal)).Errors;

        Assert.Equal([3, 4, 4, 5, 6, 7], errors.Select(error => error.Line));
        Assert.All(errors, error => Assert.StartsWith("Add the line 'network private'", error.Suggestion));
    }
}
