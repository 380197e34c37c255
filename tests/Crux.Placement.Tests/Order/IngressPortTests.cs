using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests.Order;

public sealed class IngressPortTests
{
    private const string Web = "run web1 {\nnetwork private\nport http = 8080 publish 80\n}";

    private readonly SimulatedFlock _flock = new(3);

    [Theory]
    [InlineData("ingress on all", Web, "port 80 of its node, and the ingress has that: the list 'edge'")]
    [InlineData("ingress on all", "run web1 { port https = 443 }", "port 443")]
    [InlineData(Web, "ingress on all", "'web1' needs port 80")]
    [InlineData("", $"ingress on all\n{Web}", "the list 'shop' has 'ingress on all'")]
    public void The_plan_refuses_a_port_that_the_ingress_has_on_every_node(string applied, string next, string words)
    {
        if (applied.Length > 0)
            _flock.Apply(applied, name: "edge");
        _flock.Run(10);

        var refusal = Assert.Throws<RefusalException>(() => _flock.Preview(new() { List = SimulatedFlock.Body(next) }));

        Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("run web1 {\nnetwork private\nport quic = 443 udp publish 443\n}")]
    [InlineData("run web1 {\nnetwork private\nport http = 80\n}")]
    public void A_port_of_UDP_or_inside_a_private_network_is_free(string text)
    {
        _flock.Apply("ingress on all", name: "edge");

        Assert.Null(_flock.Proctor.Intent.FindConflict(AppliedList.Of(SimulatedFlock.Body(text))));
    }

    [Fact]
    public void A_service_with_such_a_port_goes_to_the_nodes_without_the_ingress()
    {
        _flock.Apply("ingress on name != \"n3\"", name: "edge");
        _flock.Apply("run web1 x2 { port http = 80 }");
        _flock.Run(20);
        Assert.Equal("n3", _flock.Where("web1"));
        Assert.Contains(_flock.State.Services[0].Rules, it =>
            it.Rule.EndsWith("the ingress has port 80", StringComparison.Ordinal)
        );

        _flock.Apply("ingress on name == \"n1\"", name: "edge");
        _flock.Run(20);
        Assert.Equal("n2 n3", _flock.Where("web1"));
    }
}
