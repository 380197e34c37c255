using Crux.Ingress;
using Crux.Ingress.Tables;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Placement.Tests;

/// <summary>Which nodes serve which routes, with proctor and the deans in virtual time.</summary>
public sealed class RouteTests
{
    private const string List =
        "ingress on name == \"n1\"\nrun web1 x2 {\n port http\n route \"shop.example\" to http\n}\n";

    private readonly SimulatedFlock _flock = new(2);
    private readonly TableRules _rules;
    private IngressTable? _table;

    public RouteTests()
    {
        _rules = new(_flock.Nodes[0].Id);
        _flock.Invariant = () =>
            _table = _rules.Next(
                new(_flock.Proctor.Catalog, new()),
                _table,
                new Dictionary<string, string>(),
                _flock.Now
            );
        _flock.Apply(List);
        _flock.RunUntil("done");
        _flock.Run(5);
    }

    private string Routes =>
        string.Join(
            ' ',
            _table!.Routes.Select(route => $"{route.Host}{route.Path}>{route.Service}:{string.Join(',', route.Ports)}")
        );

    private string Duties => string.Join(' ', _flock.Nodes.Select(node => node.Dean.Duties.Ingress));

    [Fact]
    public void A_drain_and_a_mistyped_set_leave_the_ingress_where_it_is()
    {
        Assert.Equal("Serve None", Duties);
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, "n1"u8.ToArray());
        _flock.Run(5);
        Assert.Equal(("Serve None", true), (Duties, _table!.Draining));

        var typo = List.Replace("n1", "m1", StringComparison.Ordinal);
        Assert.Contains(_flock.Preview(new() { List = SimulatedFlock.Body(typo) }).Warnings, it =>
            it.StartsWith("No node is in", StringComparison.Ordinal)
        );
        _flock.Apply(typo);
        _flock.Run(5);
        Assert.Equal("AsBefore AsBefore", Duties);

        _flock.Apply(List.Replace("n1", "n2", StringComparison.Ordinal));
        _flock.Run(5);
        Assert.Equal("None Serve", Duties);
    }

    [Fact]
    public void Under_the_hold_of_a_restore_an_empty_node_begins_to_serve_routes_and_no_other_stops()
    {
        const string OnFirst = "run web1 where name == \"n1\" {\n port http\n route \"shop.example\" to http\n}\n";
        var flock = new SimulatedFlock(2);
        flock.Apply($"ingress on name == \"n2\"\n{OnFirst}");
        flock.RunUntil("done");
        var backup = flock.Store.List();
        flock.Apply($"ingress on name == \"n1\"\n{OnFirst}");
        flock.Run(5);
        flock.Restore(backup, holds: true);
        flock.Run(60);
        Assert.Equal([IngressDuty.Serve, IngressDuty.Serve], flock.Nodes.Select(node => node.Dean.Duties.Ingress));

        flock.ReleaseHold();
        flock.Run(5);
        Assert.Equal([IngressDuty.None, IngressDuty.Serve], flock.Nodes.Select(node => node.Dean.Duties.Ingress));
    }

    [Fact]
    public void Under_a_hold_a_node_takes_an_authority_whose_key_comes_late_and_keeps_the_one_that_it_has()
    {
        _flock.Restore(_flock.Store.List(), holds: true);
        _flock.Run(60);
        var rules = new TableRules(_flock.Nodes[0].Id);

        var keyless = Next(before: null, "first", hasKey: false);
        var complete = Next(keyless, "first", hasKey: true);

        Assert.Null(keyless.Authority);
        Assert.Equal("key of first", complete.Authority?.PrivateKey);
        Assert.Equal("key of first", Next(complete, "second", hasKey: true).Authority?.PrivateKey);

        IngressTable Next(IngressTable? before, string reference, bool hasKey)
        {
            var stored = new StoredCertificate { Version = IngressKeys.Version, Reference = reference };
            var records = new IngressRecords().After(new(1, [new(IngressKeys.Authority, stored.ToByteArray())]));
            var keys = hasKey ? new Dictionary<string, string> { [reference] = $"key of {reference}" } : [];
            return rules.Next(new(_flock.Proctor.Catalog, records), before, keys, _flock.Now)!;
        }
    }

    [Fact]
    public void A_new_route_restarts_nothing_and_a_renamed_port_is_known_by_both_names()
    {
        var pids = _flock.Pids("web1");
        _flock.Apply(List.Replace(" route", " route \"a.example/x\"\n route", StringComparison.Ordinal));
        _flock.Run(5);
        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal("a.example/x>web1: shop.example>web1:http", Routes);

        _flock.Apply(List.Replace("http", "web", StringComparison.Ordinal));
        _flock.RunUntil(() => _flock.Running("web1").Count == 3);
        Assert.Equal("shop.example>web1:web,http", Routes);
    }

    [Fact]
    public void Routes_outlast_a_lost_store_and_the_removal_of_their_operator()
    {
        _flock.RemoveOperator();
        _flock.Run(5);
        Assert.Equal("shop.example>web1:http", Routes);
        Assert.Null(
            new TableRules(default).Next(
                new(_flock.Proctor.Catalog, new()),
                null,
                new Dictionary<string, string>(),
                _flock.Now
            )
        );

        _flock.Restore(backup: null);
        _flock.Run(300);
        Assert.Equal("shop.example>web1:http", Routes);
        Assert.DoesNotContain("None", Duties.Split(' ')[0]);

        _flock.ReleaseHold();
        _flock.Run(70);
        Assert.Equal(("", "None None"), (Routes, Duties));
    }

    [Theory]
    [InlineData("shop.example", "belongs to 'web1'")]
    [InlineData("http://SHOP.example/", "belongs to 'web1'")]
    public void A_route_of_another_service_is_refused(string route, string reason)
    {
        var body = SimulatedFlock.Body($"run other1 {{\n exec \"/other\"\n port http\n route \"{route}\"\n}}");
        body.Name = "other";

        Assert.Contains(reason, Assert.Throws<RefusalException>(() => _flock.Preview(new() { List = body })).Message);
    }

    [Theory]
    [InlineData("shop.example", "shop.example", false)]
    [InlineData("*.shop.example", "a.shop.example", false)]
    [InlineData("a.shop.example", "*.shop.example", false)]
    [InlineData("shop.example", "a.shop.example", true)]
    [InlineData("a.shop.example", "b.shop.example", true)]
    public void A_host_name_belongs_to_one_horde(string first, string second, bool isFree)
    {
        var claims = new RouteClaims();
        Assert.Null(claims.Add("team--web1", new(first, "", false, "")));
        Assert.Null(claims.Add("team--web2", new(first, "/b", false, "")));

        Assert.Equal(isFree, claims.Add("other--web1", new(second, "/c", false, "")) is null);
    }
}
