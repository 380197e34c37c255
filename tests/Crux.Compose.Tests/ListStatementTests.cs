using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class ListStatementTests
{
    private const string Services = "services: {web: {image: a, x-crux: [where edge]}}\n";

    [Theory]
    [InlineData("x-crux: [let edge = label(edge), ingress on edge]", 80)]
    [InlineData("x-crux: |\n  let edge = label(edge)\n  ingress on edge {\n    port http = 8080\n  }", 8080)]
    public void The_top_of_a_file_takes_the_statements_of_a_list(string extension, int port)
    {
        var translation = Translate(Services + extension).Has("run shop-web where edge");

        Assert.Equal(port, KhanList.Read(translation.Text).Ingress!.HttpPort);
    }

    [Fact]
    public void The_top_of_a_file_names_the_shared_address()
    {
        var translation = Translate(
            Services + "x-crux: |\n  let edge = all\n  ingress on edge {\n    address \"10.0.0.100\"\n  }"
        );

        Assert.Equal(["10.0.0.100"], KhanList.Read(translation.Text).Ingress!.Addresses);
    }

    [Theory]
    [InlineData("x-crux: {ingress: all}", "a statement of khan")]
    [InlineData("x-crux: [let edge = all, ingres on all]", "can't run this as it is written")]
    [InlineData("x-crux: [let edge = all, 'ingress on all {']", "can't run this as it is written")]
    public void What_is_no_statement_is_refused_at_its_line(string extension, string words)
    {
        Assert.Contains(Translate(Services + extension).Messages, it =>
            it is { Kind: MessageKind.Error, Place.Line: 2 } && it.Text.Contains(words, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("x-crux: [route \"shop.example\"]")]
    [InlineData("labels: {caddy: shop.example, caddy.reverse_proxy: '{{upstreams 8080}}'}")]
    public void A_route_takes_the_place_of_the_ports_80_and_443(string route)
    {
        var lines = TranslateWeb($"ports: ['2222:22', '443:8443', '80:8080', '443:8443/udp']\n{route}").Lines();

        Assert.Equal(
            [
                "port tcp8080 = 8080",
                "port tcp22 = 22 publish 2222 ipv6",
                "port tcp8443 = 8443",
                "port udp8443 = 8443 udp publish 443 ipv6",
            ],
            lines.Where(line => line.StartsWith("port ", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Without_a_route_they_are_published() =>
        TranslateWeb("ports: ['80:8080']").Has("port tcp8080 = 8080 publish 80 ipv6");
}
