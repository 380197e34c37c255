using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Google.Protobuf;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>The decisions about private networks and routes. The networks themselves are tested on real daemons.</summary>
public sealed class NetworkRulesTests
{
    private static readonly Dictionary<string, int> Assigned = new() { ["web"] = 8080, ["any"] = 21_007 };

    private static InstanceSpec Private =>
        Sleeper("a")
            .With(it =>
                it.MergeFrom(
                    new InstanceSpec
                    {
                        PrivateNetwork = true,
                        Ports =
                        {
                            new PortSpec
                            {
                                Name = "stats",
                                Number = 8125,
                                Udp = true,
                            },
                            new PortSpec
                            {
                                Name = "web",
                                Number = 80,
                                Published = 8080,
                            },
                            new PortSpec { Name = "any", Published = 0 },
                            new PortSpec { Name = "free" },
                            new PortSpec { Name = "clash", Number = 20_003 },
                        },
                        Uses =
                        {
                            new UseSpec { Service = "db1", Name = "db" },
                            new UseSpec { Service = "mq1", Address = "127.0.0.1:9000" },
                        },
                    }
                )
            );

    [Fact]
    public void Open_connections_delay_the_stop_of_an_instance_whose_ports_are_not_declared()
    {
        var spec = new InstanceSpec { PrivateNetwork = true, StopWithinMs = 4_000 };

        Assert.Equal(0, Lifecycle.DrainMsOf(spec, leaseMs: 0, now: 0));
        Assert.Equal(4_000, Lifecycle.DrainMsOf(new(spec) { AllPorts = true }, leaseMs: 0, now: 0));
    }

    [Fact]
    public void Only_published_ports_are_on_the_node_and_the_gateway_reaches_only_declared_ones()
    {
        Assert.Equal(["web 8080", "any 0"], PortMap.OnNode(Private).Select(port => $"{port.Name} {port.Number}"));
        Assert.Equal([8125, 80, 21_007, 20_004, 20_003], PortMap.Inside(Private, Assigned).Values);
        Assert.Equal(8080, PortMap.Listed(Private, Assigned));
        Assert.Equal(
            [80, 80, 21_007, null, null],
            ((int[])[0, 80, 21_007, 8125, 8080]).Select(port => PortMap.Reached(Private, Assigned, port))
        );

        // Nobody can know the number that a node has chosen.
        Assert.Equal(
            21_000,
            PortMap.Reached(Sleeper("b").WithPort(), new Dictionary<string, int> { ["http"] = 21_000 }, 80)
        );
    }

    [Fact]
    public void With_all_ports_the_gateway_reaches_each_but_its_own_and_none_of_the_machine()
    {
        var open = Private.With(it => it.AllPorts = true);
        Assert.Equal(
            [80, 5432, null, null],
            ((int[])[0, 5432, NetworkLayout.GatewayPort, 70_000]).Select(port => PortMap.Reached(open, Assigned, port))
        );
        Assert.Null(PortMap.Reached(Sleeper("b").With(it => it.AllPorts = true), Assigned, 22));
        Assert.NotNull(SpecRules.FindProblem(Private.With(it => it.Hosts.Add(new HostSpec { Name = "a\nb" }))));
        Assert.NotNull(SpecRules.FindProblem(Private.With(it => it.Ports[1].Address = "127.0.0.1 accept")));
    }

    [Theory]
    [InlineData(true, new[] { 5432 }, 5432, "")]
    [InlineData(true, new[] { 5432, NetworkLayout.GatewayPort }, 5432, "")]
    [InlineData(true, new[] { 80, 443 }, null, "exposes the ports 80, 443")]
    [InlineData(true, new int[0], null, "exposes no port")]
    [InlineData(false, new[] { 5432 }, null, "no 'port' line for TCP.")]
    public void Without_a_port_line_the_only_exposed_port_is_reached_if_all_ports_are_open(
        bool isOpen,
        int[] exposed,
        int? reached,
        string problem
    )
    {
        var spec = new InstanceSpec
        {
            Instance = "db1_0",
            PrivateNetwork = true,
            AllPorts = isOpen,
            ExposedPorts = { exposed },
        };

        Assert.Equal(reached, PortMap.Reached(spec, Assigned, 0));
        Assert.Equal(isOpen ? 5432 : null, PortMap.Reached(spec, Assigned, 5432));
        Assert.Contains(problem, PortMap.ExplainUnreached(spec, 0), StringComparison.Ordinal);
        // A line comes first.
        spec.Ports.Add(new PortSpec { Name = "admin", Number = 9000 });
        Assert.Equal(9000, PortMap.Reached(spec, Assigned, 0));
    }

    [Fact]
    public void The_names_of_uses_replace_the_machines_and_no_text_of_a_spec_gets_into_a_rule()
    {
        var hosts = NetworkLayout.Hosts(
            Private,
            "box",
            "10.207.0.2",
            ["127.0.1.1\tbox.lan BOX", "10.0.0.9 DB # old", "10.0.0.8 nas"]
        );
        Assert.Equal("127.0.0.1 localhost\n127.77.0.1 db\n10.207.0.2 box\n10.0.0.8 nas\n", hosts);
        Assert.Equal(
            "nameserver 127.0.0.11\nsearch lan\noptions ndots:5\noptions ndots:0\n",
            NetworkLayout.ResolverSettings(["nameserver 127.0.0.53", "search lan", "# x", "options ndots:5"])
        );

        Assert.Null(SpecRules.FindProblem(Private));
        Assert.NotNull(SpecRules.FindProblem(Private.With(it => it.Uses[0].Name = "db\n1.2.3.4 bank")));
        Assert.NotNull(SpecRules.FindProblem(Private.With(it => it.Uses[1].Address = "127.0.0.1:9000 accept")));
        Assert.NotNull(SpecRules.FindProblem(Private.With(it => it.PrivateNetwork = false)));
    }

    [Fact]
    public void A_tool_that_hangs_is_given_up()
    {
        var (succeeded, output) = NetworkTool.Run("/bin/sleep", ["inf"], limit: TimeSpan.FromMilliseconds(100));

        Assert.Equal((false, "sleep did not end within 0.1 s"), (succeeded, output));
    }

    [Theory]
    [InlineData("eth0 00000000 0100000A 0003 0 0 0 00000000", false)]
    [InlineData("tun0 00000000 00000000 0001 0 0 0 00000080", false)]
    [InlineData("crux43000002 2000D00A 00000000 0005 0 0 0 E0FFFFFF", false)]
    [InlineData("eth0 0010E00A 00000000 0001 0 0 0 00FFFFFF", false)]
    [InlineData("eth0 000FD10A 00000000 0001 0 0 0 00FFFFFF", true)]
    [InlineData("tun0 0000000A 00000000 0001 0 0 0 000000FF", true)]
    public void A_range_conflicts_with_the_routes_that_overlap_it_but_not_with_a_default_route(
        string route,
        bool conflicts
    )
    {
        Assert.Equal(conflicts, InstanceRange.Defaults[0].FindConflict([route]) is not null);
    }

    [Theory]
    [InlineData("10.207.0.0")]
    [InlineData("10.0.0.0/8")]
    [InlineData("10.217.0.0/16")]
    [InlineData("127.5.0.0/20")]
    [InlineData("fd00::/20")]
    public void A_range_that_cannot_work_is_refused(string text) =>
        Assert.Contains("such as", InstanceRange.TryParse(text, out _));

    [Fact]
    public void Dropped_connections_are_a_warning_until_one_passes_or_the_chain_goes()
    {
        var watch = new DropWatch();
        bool Sees(int offered, int passed, long nowMs)
        {
            watch.Observe(
                $"counter outbound_offered {{\n packets {offered} bytes 0 }} counter outbound_passed {{ packets {passed} bytes 0 }}",
                nowMs
            );
            return watch.SeesDrops;
        }

        Assert.Equal(
            [false, false, true, true, false],
            [Sees(5, 5, 0), Sees(6, 5, 1), Sees(9, 5, 2), Sees(9, 5, 3), Sees(10, 6, 4)]
        );
        Assert.Equal([true, false], [Sees(20, 6, 5), Sees(20, 6, 700_000)]);

        Assert.True(Sees(30, 6, 700_001));
        Assert.Contains(
            "the chain FORWARD",
            watch.Warning("table ip filter {\nchain FORWARD {\ntype filter hook forward priority 0; policy drop;")
        );
        Assert.Null(watch.Warning(""));
        Assert.False(Sees(30, 6, 700_002));
    }

    [Fact]
    public void All_instances_are_tried_while_they_fail_quickly_and_four_if_slowly()
    {
        var route = new Route { Entries = { Enumerable.Range(0, 12).Select(id => new RouteEntry { Id = $"{id}" }) } };
        var nowMs = 0L;
        int Tried(int eachMs) =>
            Routes.InOrderOfTrying(route, _ => false, new Random(1), () => nowMs).Count(_ => (nowMs += eachMs) > 0);

        Assert.Equal(12, Tried(eachMs: 1));
        Assert.Equal(4, Tried(eachMs: 5_000));
    }

    [Fact]
    public void An_entry_that_vanishes_is_tried_last_for_a_while_and_one_that_is_left_out_is_not()
    {
        static Route Update(bool complete, string ids, params string[] leftOut) =>
            new()
            {
                Complete = complete,
                Entries = { ids.Select(id => new RouteEntry { Id = $"{id}" }) },
                LeftOut = { leftOut },
            };
        static string Order(Route route, long nowMs, string gone = "") =>
            string.Concat(
                Routes
                    .InOrderOfTrying(route, entry => entry.Id == gone, new Random(104), () => nowMs)
                    .Select(entry => entry.Id)
            );

        var route = Routes.Merge(Update(true, "abc"), Update(true, "a", "b"), 1_000);
        Assert.Equal(
            ["ac", "a", "a"],
            [Order(route, 2_000), Order(route, 2_000, gone: "c"), Order(route, 1_000 + Routes.VanishedMs)]
        );

        // A daemon that has just started knows nothing.
        route = Routes.Merge(route, Update(false, ""), 5_000);
        Assert.Equal("ac", Order(route, 10 * Routes.VanishedMs));
        Assert.Equal("d", Order(Routes.Merge(route, Update(true, "d", "a", "c"), 6_000), 6_000));
    }

    [Fact]
    public void A_node_that_has_left_keeps_its_tunnels_for_a_while_unless_it_is_shut_out()
    {
        static GatewayState Members(string members, params string[] shutOut) =>
            new()
            {
                Node = "a",
                Membership = new() { Members = { members.Select(id => $"{id}") }, ShutOut = { shutOut } },
            };
        var pin = ByteString.CopyFromUtf8("pin");
        var first = Members("abc");
        first.Callers.Add(new TunnelCaller { Node = "b", Pin = pin });

        var facts = new GatewayFacts(new())
            .After(first, 0)
            .After(Members("a", "c"), 1_000)
            .After(new() { Node = "a" }, 2_000);

        Assert.Equal([true, false, false], ((string[])["b", "c", "d"]).Select(node => facts.IsTrusted(node, 3_000)));
        Assert.NotNull(facts.FindCaller(pin));
        var late = 1_000 + GatewayFacts.MissingMs;
        Assert.False(facts.IsTrusted("b", late));
        Assert.Null(facts.After(Members("a"), late).FindCaller(pin));
    }
}
