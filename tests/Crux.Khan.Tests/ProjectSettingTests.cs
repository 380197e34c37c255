namespace Crux.Khan.Tests;

/// <summary>The settings that a translated Compose project needs.</summary>
public sealed class ProjectSettingTests
{
    [Fact]
    public void A_range_is_one_port_for_each_number()
    {
        var program = Assert.Single(Read("port rtp = 9000-9002 udp publish 7000-7002 on 127.0.0.1").Services).Program;

        Assert.Equal([("rtp", 9000), ("rtp-9001", 9001), ("rtp-9002", 9002)], program.Ports);
        Assert.Equal(new("rtp-9002", IsUdp: true, 7002, "127.0.0.1"), program.Network.Ports[2]);
        Assert.Equal([7000, 7001, 7002], program.FixedPorts);
    }

    [Fact]
    public void A_verbatim_file_has_no_variables_and_a_line_may_hold_its_text()
    {
        var service = Assert.Single(
            Read("file \"a\" from \"a.in\" verbatim mode 0600\nfile \"b\" = \"${secret.key}\"").Services
        );

        Assert.Equal(["a.in"], service.Program.TemplateSources);
        Assert.Equal([("${x}", false)], FileTemplate.Of(service.Program.Files[0], "${x}", service).Text.Parts);
        Assert.Equal([("secret.key", true)], FileTemplate.Of(service.Program.Files[1], "", service).Text.Parts);
    }

    [Theory]
    [InlineData("port a = 10-12 publish 20-21", "differ in length")]
    [InlineData("port a = 12-10", "the end of this range")]
    [InlineData("port a = 10-12\nport b = 11", "already uses port 11")]
    [InlineData("port a = 1-300", "at most 256 ports")]
    [InlineData("port a = 80 publish 80 on 10.1", "not an IPv4 address")]
    [InlineData("host \"a b\"", "not a host name")]
    [InlineData("uses db1 as db\nhost \"db\"", "conflicts")]
    [InlineData("rerun on change", "Only a job")]
    [InlineData("file \"a\" = \"${port.none}\"", "declares no port")]
    public void A_mistake_is_named(string lines, string message) =>
        Assert.Contains(message, Assert.Single(Read(lines).Errors).Message);

    [Fact]
    public void All_ports_needs_a_private_network() =>
        Assert.Contains(
            "needs a private network",
            Assert.Single(KhanList.Read("run web1 { ports all }").Errors).Message
        );

    private static KhanList Read(string lines) => KhanList.Read($"run web1 {{\nnetwork private\n{lines}\n}}");
}
