using System.Net;
using System.Text.RegularExpressions;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What a private network may reach, and who may reach it. These tests read rules, and send no packet.</summary>
public sealed class FirewallRulesTests
{
    private static readonly IPAddress First = IPAddress.Parse("10.207.0.2");

    private static InstanceSpec Confined =>
        Sleeper("a").With(it => it.MergeFrom(new InstanceSpec { PrivateNetwork = true, Confined = true }));

    [Fact]
    public void Link_local_addresses_are_closed_in_the_router_unless_a_line_opens_them()
    {
        Assert.False(NetworkLayout.ReachesLinkLocal(Confined));
        Assert.True(NetworkLayout.ReachesLinkLocal(Confined.With(it => it.LinkLocal = true)));
        Assert.True(NetworkLayout.ReachesLinkLocal(Confined.With(it => it.Confined = false)));

        var script = new RouterRules(new(), "wg0").Script(new([], OutboundOff: [2], ReachLinkLocal: [2, 3]));

        Assert.Equal(
            [
                "iifgroup != 1 drop",
                "ip saddr { 0.0.0.2 } goto refuse",
                "ip daddr 169.254.1.2 accept",
                "ip saddr { 0.0.0.2, 0.0.0.3 } accept",
                "ip daddr 169.254.0.0/16 goto refuse",
            ],
            RulesOf(script).Where(it => it.Chain == "side_outbound").Select(it => it.Rule)
        );
    }

    [Fact]
    public void A_change_of_rules_deletes_no_set_that_a_packet_may_be_reading()
    {
        var service = new Balancer
        {
            Choices =
            {
                new Choice { Address = 2, Weight = 1 },
                new Choice { Address = 3, Weight = 9 },
            },
            Instances = { 2, 3 },
        };
        var plan = new RouterPlan
        {
            Services = { service },
            Callers =
            {
                new CallerGroup { Addresses = { 4, 5 }, Names = { new ServiceName { Address = 9 } } },
            },
            Sets = { new AddressSet { Addresses = { 4, 5 } } },
            Admissions =
            {
                new Admission
                {
                    Address = 2,
                    Ports = new() { Tcp = { 80, 81 } },
                },
            },
        };
        var script = new RouterRules(plan, "wg0").Script(new([], [], []));

        var first = RuleSide.A.Place(script);
        var second = RuleSide.FindInUse(first).Other.Place(script);

        var withSets = RulesOf(first).Where(it => it.Rule.Contains('{')).Select(it => it.Chain).Distinct().ToList();
        Assert.True(withSets.Count >= 7);
        Assert.All(withSets, chain => Assert.DoesNotContain($" {chain}", second));
        Assert.DoesNotMatch("flush table|delete", second);
        Assert.Equal(RuleSide.B, RuleSide.FindInUse(second));

        var machine = new NodeRules(7, [], [80, 81], ["eth0", "eth1"]) { ReachNode = [First, IPAddress.Any] }.Script();
        Assert.DoesNotMatch(@"delete|\{ [^\n]+ \}", machine);
    }

    [Fact]
    public void A_forged_source_is_dropped_before_any_rule_trusts_it()
    {
        var rules = new NodeRules(7, [], [], []) { ReachNode = [First] };
        foreach (var chain in new[] { ChainOf(rules, "to_node"), ChainOf(rules, "before_others") })
        {
            var check = chain.FindIndex(line =>
                line.EndsWith("fib saddr . iif oif missing drop", StringComparison.Ordinal)
            );
            Assert.InRange(check, 0, chain.IndexOf("ct state established,related accept"));
        }
        Assert.Contains("ip saddr 10.207.0.2 ip daddr 169.254.1.2 accept", ChainOf(rules, "to_node"));
    }

    [Theory]
    [InlineData("", "5432 7000-udp 7001-udp chosen")]
    [InlineData("publish 5432 # the database", "7000-udp 7001-udp chosen")]
    [InlineData("publish 5432 udp\npublish 7000-7009\npublish chosen", "5432 7000-udp 7001-udp")]
    [InlineData("publish 5432\npublish 6990-7000 udp\npublish chosen udp", "7001-udp chosen")]
    [InlineData("publish all\npublish 0-65535\npublish 1-9000", "5432 7000-udp 7001-udp chosen")]
    public void Behind_a_firewall_each_published_port_needs_its_own_consent(string file, string closed)
    {
        var spec = Confined.With(it =>
            it.Ports.AddRange([
                new()
                {
                    Name = "sql",
                    Number = 5432,
                    Published = 5432,
                },
                new()
                {
                    Name = "a",
                    Udp = true,
                    Published = 7000,
                },
                new()
                {
                    Name = "b",
                    Udp = true,
                    Published = 7001,
                },
                new() { Name = "any", Published = 0 },
                new()
                {
                    Name = "local",
                    Published = 9090,
                    Address = "127.0.0.1",
                },
                new() { Name = "inside", Number = 80 },
            ])
        );
        var grants = ConsentRules.Parse(file, "consent").Grants;
        var lines = PortConsent.FindClosed(spec, grants).Select(it => it.Line["publish ".Length..].Replace(' ', '-'));
        Assert.Equal(closed, string.Join(' ', lines));

        var attributes = NodeNeeds.Offered(0, hasInit: false, grants).ToList();
        var unmet = NodeNeeds
            .Of(spec)
            .Where(need => need.Text.Contains("firewall") && !need.Attributes.Intersect(attributes).Any());
        Assert.Equal(closed.Split(' ').Length, unmet.Count());
        Assert.Empty(PortConsent.FindClosed(spec, [PortConsent.All]));
        Assert.Empty(PortConsent.FindClosed(spec.With(it => it.Confined = false), grants));
    }

    [Fact]
    public void Any_line_about_ports_grants_what_it_names_or_is_reported()
    {
        string[] words =
        [
            "5432",
            "0",
            "65535",
            "65536",
            "-1",
            "7-9",
            "9-7",
            "1-2-3",
            "-",
            "udp",
            "tcp",
            "all",
            "chosen",
            "\"1\"",
            "+1",
            "1e3",
        ];
        var random = new Random(115);
        for (var i = 0; i < 5_000; i++)
        {
            var line = $"publish {string.Join(' ', random.GetItems(words, random.Next(4)))}";
            var consent = ConsentRules.Parse(line, "consent");
            Assert.True(consent.Grants.Count > 0 == (consent.Problem.Length == 0), line);
            Assert.All(consent.Grants, grant => Assert.Matches("^publish (5432|65535|7|8|9|chosen)( udp)?$", grant));
        }
    }

    [Theory]
    [InlineData("inet", "input", "drop", "ct state established,related accept", true)]
    [InlineData("ip", "input", "accept", "tcp dport 22 accept\nreject with icmpx admin-prohibited", true)]
    [InlineData("ip", "input", "accept", "counter packets 1 bytes 60 # xt_REJECT", true)]
    [InlineData("ip", "input", "accept", "iifname \"eth0\" ct state new log prefix \"in: \" drop", true)]
    [InlineData("ip", "input", "accept", "iifname != \"lo\" jump ufw-logging-deny", true)]
    [InlineData("ip", "input", "accept", "tcp dport 22 jump ufw-logging-deny\njump ufw-not-local", false)]
    [InlineData("ip", "input", "accept", "ip saddr 192.0.2.1 drop\nct state invalid drop", false)]
    [InlineData("ip", "input", "drop", "counter packets 0 bytes 0 accept", false)]
    [InlineData("ip", "forward", "drop", "", false)]
    [InlineData("ip6", "input", "drop", "", false)]
    public void A_firewall_drops_by_default_through_its_policy_or_through_a_rule_for_all(
        string family,
        string hook,
        string policy,
        string rules,
        bool drops
    )
    {
        var ruleset = $$"""
            table inet crux_43000001 {
                chain to_node {
                    type filter hook input priority filter - 10; policy accept;
                    reject
                }
            }
            table {{family}} filter {
                chain ufw-not-local {
                    fib daddr type local counter packets 0 bytes 0 return
                    counter packets 0 bytes 0 drop
                }

                chain INPUT {
                    type filter hook {{hook}} priority filter; policy {{policy}};
                    {{rules}}
                }

                chain ufw-logging-deny {
                    drop
                }
            }
            """;
        Assert.Equal(drops, InputChains.NftDrops(ruleset));
    }

    [Theory]
    [InlineData(":INPUT DROP [0:0]", true)]
    [InlineData(
        ":INPUT ACCEPT [0:0]\n-A INPUT -i lo -j ACCEPT\n-A INPUT -j REJECT --reject-with icmp-host-prohibited",
        true
    )]
    [InlineData(":INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\n-A INPUT -p tcp -m tcp --dport 25 -j DROP", false)]
    public void So_does_one_of_the_old_iptables(string table, bool drops) =>
        Assert.Equal(drops, InputChains.IptablesDrops(table));

    private static IEnumerable<(string Chain, string Rule)> RulesOf(string script) =>
        Regex
            .Matches(script, @"^add rule ip router (\S+) (.*)", RegexOptions.Multiline)
            .Select(it => (it.Groups[1].Value, it.Groups[2].Value));

    private static List<string> ChainOf(NodeRules rules, string name) =>
        [
            .. rules
                .Script()
                .Split('\n', StringSplitOptions.TrimEntries)
                .SkipWhile(line => line != $"chain {name} {{")
                .TakeWhile(line => line != "}"),
        ];
}
