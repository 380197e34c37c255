using Crux.Documents;
using Crux.Ingress;
using Crux.Ingress.Tables;
using Crux.Node.Security;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests;

/// <summary>How guards and TCP routes reach the table of an ingress node, with proctor and the deans in virtual time.</summary>
public sealed class RouteGuardTests
{
    private const string Allow = "allow \"10.0.0.0/8\"",
        Password = "password \"${secret.admins}\"";

    private readonly SimulatedFlock _flock = new(2);
    private IngressTable? _table;

    public RouteGuardTests()
    {
        var rules = new TableRules(_flock.Nodes[0].Id);
        _flock.Invariant = () =>
            _table = rules.Next(
                new(_flock.Proctor.Catalog, new()),
                _table,
                new Dictionary<string, string>(),
                _flock.Now
            );
        _flock.Apply(List(""));
        _flock.RunUntil("done");
        _flock.Run(5);
    }

    private TableRoute Route => _table!.Routes[0];

    [Fact]
    public void A_password_and_its_change_restart_nothing_and_only_that_secret_is_lent()
    {
        var pids = _flock.Pids("web1");
        Assert.Contains("crux secret set web1 admins", Refusal(List(Password)));
        SetSecret("one");
        _flock.Apply(List(Password));
        _flock.Run(5);
        Assert.Equal("one", Route.Options.Guards.Password.Reference);

        SetSecret("two");
        _flock.Run(30);

        Assert.Equal("two", Route.Options.Guards.Password.Reference);
        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.True(PasswordRing.IsNamed(_flock.Proctor.Catalog, "web1", "two"));
        Assert.False(PasswordRing.IsNamed(_flock.Proctor.Catalog, "web1", "other"));
    }

    [Fact]
    public void What_no_operator_signed_changes_no_guard()
    {
        using var stranger = OperatorKey.Create();
        SetSecret("one");
        _flock.Apply(List(Password));
        _flock.Run(5);

        SetSecret("forged", stranger);
        _flock.Run(30);
        Assert.Equal("one", Route.Options.Guards.Password.Reference);
        Assert.False(PasswordRing.IsNamed(_flock.Proctor.Catalog, "web1", "forged"));

        _flock.Write(Intent.IntentKeys.Lists + "shop", SimulatedFlock.Sign(List(""), stranger));
        _flock.Run(30);
        Assert.Equal("one", Route.Options.Guards.Password.Reference);
    }

    [Fact]
    public void A_guard_stays_when_the_rollout_that_brought_it_is_reverted()
    {
        _flock.Apply(List(Allow, "exec \"/crash\""));
        _flock.RunUntil("reverted");

        Assert.Empty(_flock.Proctor.Catalog.Services["web1"].Effective!.Statement.Program.Routes[0].Options.Allowed);
        Assert.Equal(["10.0.0.0/8"], Route.Options.Guards.Allowed);
    }

    [Fact]
    public void The_last_release_serves_no_guarded_route()
    {
        _flock.Apply(List(Allow));
        _flock.Run(5);
        // Its gateway reads only this field, and finds no such port.
        Assert.DoesNotContain(Route.Ports, port => port is "" or "http");
        Assert.Equal(["http"], TableRoutes.PortsOf(Route));

        _flock.Nodes[0].Level = 1;
        _flock.ReplaceProctor();
        _flock.Run(30);

        Assert.Equal([IngressDuty.None, IngressDuty.Serve], _flock.Nodes.Select(node => node.Dean.Duties.Ingress));
    }

    [Theory]
    [InlineData("ask login1 \"/\"", "", "which no list runs")]
    [InlineData("ask web1 \"/\" to web", "", "has no port 'web'")]
    [InlineData("", "route tcp 443 to http", "serves HTTP")]
    [InlineData("", "port mqtt = 1883\n route tcp 1883 to mqtt", "'route tcp 1883' opens it there")]
    public void The_plan_refuses_what_could_not_work(string option, string more, string words) =>
        Assert.Contains(words, Refusal(List(option, more)));

    [Fact]
    public void A_service_with_the_port_of_a_TCP_route_avoids_the_ingress_nodes_while_the_route_lasts()
    {
        static string OnFirst(string list) => list.Replace("on all", "on name == \"n1\"", StringComparison.Ordinal);
        const string Broker = "run broker1 x2 {\n exec \"/broker\"\n port mqtt = 1883\n}";
        _flock.Apply(OnFirst(List("", "route tcp 1883 to http")));
        _flock.Apply(Broker, name: "other");
        _flock.Run(20);
        Assert.Equal("n2", _flock.Where("broker1"));
        Assert.Contains(_table!.Routes, route => route.TcpPort == 1883);

        _flock.Apply(OnFirst(List("")));
        _flock.Run(20);
        Assert.Equal("n1 n2", _flock.Where("broker1"));
    }

    private static string List(string option, string more = "") =>
        $"ingress on all\nrun web1 x2 {{\n port http\n route \"shop.example\" to http {{ {option} }}\n {more}\n}}\n";

    private string Refusal(string list) =>
        Assert.Throws<RefusalException>(() => _flock.Preview(new() { List = SimulatedFlock.Body(list) })).Message;

    private void SetSecret(string reference, OperatorKey? key = null)
    {
        var body = new ManifestBody
        {
            App = "web1",
            Version = 1,
            Secrets = { ["admins"] = reference, ["database"] = "other" },
        };
        _flock.Write(ManifestKeys.Current + "web1", SimulatedFlock.Sign("manifest v1", body, key));
    }
}
