using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;
using Crux.Machines.Registry;
using Crux.Machines.Trust;
using Crux.Picket.Discovery;
using Crux.Picket.Networks;
using Google.Protobuf;
using static System.FormattableString;

namespace Crux.Bench.Placement;

/// <summary>What private networks cost one node of a large flock. Its own code runs, and the other nodes are made up.</summary>
/// <remarks>The modelled node is number 0. Each node has one instance.</remarks>
internal sealed class NetworkModel
{
    private const int Small = 500,
        Large = 5_000,
        Few = 3,
        LinkPort = 23124;

    private const double Aim = 1.5;

    private const string Service = "web1",
        Client = "app1",
        Group = "bench";

    private readonly Member[] _members;
    private readonly GroupSnapshot _view;
    private readonly NetworkMachine _machine;

    private NetworkModel(int nodes)
    {
        _members = [.. Enumerable.Range(0, nodes).Select(MemberOf)];
        var self = _members[0].Id;
        _view = new()
        {
            Group = Group,
            Self = self,
            Members = [.. _members.OrderBy(member => member.Id)],
        };
        var rules = new Rules { Set = ByteString.CopyFrom(RuleSet.Empty.Bytes.Span) };
        _machine = new(
            self,
            new(
                new GatewayState
                {
                    Node = self.ToString(),
                    Group = Group,
                    Rules = rules,
                }
            ),
            serial: 0
        )
        {
            Report = new() { Key = KeyOf(0), Port = LinkPort },
        };
    }

    public static Row[] Compare() =>
        [
            Compare($"a node that calls a service on {Few} nodes", nodes =>
                new NetworkModel(nodes).Measure(Client, hosts: Enumerable.Range(1, Few), callers: [])
            ),
            // Each node picks MaxNodes others, so on average it is picked by as many.
            Compare("a node of a service that runs on every node and calls itself", nodes =>
                new NetworkModel(nodes).Measure(
                    Service,
                    hosts: Enumerable.Range(0, nodes),
                    callers: Enumerable.Range(1, UsedServices.MaxNodes)
                )
            ),
            Compare($"one of the {Few} nodes of a service that all other nodes call", nodes =>
                new NetworkModel(nodes).Measure(Service, hosts: [], callers: Enumerable.Range(Few, nodes - Few))
            ),
        ];

    private static Row Compare(string what, Func<int, Cost> measure)
    {
        var small = measure(Small);
        var large = measure(Large);
        double[] ratios =
        [
            (double)large.Links / small.Links,
            (double)large.Rules / small.Rules,
            (double)large.Bytes / small.Bytes,
        ];
        return new(
            Invariant($"model: links, rules and bytes with {Large:N0} nodes against {Small}, on {what}"),
            Invariant($"{ratios.Max():0.00}x at most: {large.Links:N0} against {small.Links:N0} links, ")
                + Invariant($"{large.Rules:N0} against {small.Rules:N0} rules and set elements, ")
                + Invariant($"{large.Bytes:N0} against {small.Bytes:N0} bytes of state, plan and rules"),
            Invariant($"<= {Aim}x"),
            ratios.Max() <= Aim
        );
    }

    private static ByteString KeyOf(int node) => ByteString.CopyFrom(SHA256.HashData(BitConverter.GetBytes(node)));

    private static Member MemberOf(int node) =>
        new()
        {
            Id = NodeId.Read(KeyOf(node).Span),
            Name = $"node{node}",
            Address = NetAddress.V4(Ipv4.Parse("10.1.0.1") + (uint)node, LinkPort - 1),
            Incarnation = 1,
            Rack = "r1",
        };

    private static uint BlockOf(int node) => InstanceRange.Defaults[0].First + (uint)(node * InstanceRange.BlockSize);

    private static uint AddressOf(int node) => BlockOf(node) + 2;

    private static LinkEnd EndOf(int node) =>
        new()
        {
            Key = KeyOf(node),
            Port = LinkPort,
            Blocks = { BlockOf(node) },
            PeerKey = KeyOf(0),
        };

    private static Target TargetOf(int node, string service) =>
        new()
        {
            Id = $"{service}-{node:x8}",
            Instance = $"{service}_0",
            HostName = $"{service}-{node}",
            Address = AddressOf(node),
            Ports = new() { Tcp = { 80 } },
        };

    // Each comma adds an element to a set or a map.
    private static int CountRules(string script) => Regex.Count(script, "^add rule |, ", RegexOptions.Multiline);

    /// <param name="own">The service of the node's instance.</param>
    /// <param name="hosts">The nodes of the service that it uses, if it uses one.</param>
    /// <param name="callers">The nodes that have a caller for it.</param>
    private Cost Measure(string own, IEnumerable<int> hosts, IEnumerable<int> callers)
    {
        var target = TargetOf(0, own);
        var spec = new InstanceSpec
        {
            Id = target.Id,
            Instance = target.Instance,
            PrivateNetwork = true,
        };
        if (hosts.Select(OfferOf).ToList() is [_, ..] offers)
        {
            spec.Uses.Add(new UseSpec { Service = Service, Name = "web" });
            var answer = new ReeveAnswer(
                Selector.Parse(Service),
                new([.. offers], []),
                1,
                StewardPhase.Ready,
                IsComplete: true,
                ""
            );
            _machine.Services = [UsedServices.Resolve(new() { Service = Service }, answer, _view)];
        }
        NamePlaces.Assign(spec, target.Address);
        List<LocalInstance> instances = [new(spec, target)];
        // The first step chooses the peers, and the second has their answers.
        Step(instances);
        HearTargets();
        foreach (var node in callers)
            HearCaller(node);
        var plan = Step(instances);
        if (
            plan.Peers.Count == 0
            || plan.Services.Any(it => it.Choices.Count == 0)
            || (own == Service && plan.Admissions.Count == 0)
        )
            throw new InvalidOperationException("The modelled node lets no call through, so its cost means nothing.");
        var script = new RouterRules(plan, "tunnel").Script(new([], [], []));
        return new(
            plan.Peers.Count,
            CountRules(script),
            _machine.ToStored().CalculateSize() + plan.CalculateSize() + script.Length
        );
    }

    private RouterPlan Step(List<LocalInstance> instances)
    {
        var plan = new RouterPlan
        {
            Range = InstanceRange.Defaults[0].ToString(),
            Blocks = { BlockOf(0) },
            LinkPort = LinkPort,
        };
        _machine.Begin(plan, instances, NameGroup.ListOf(instances), _view, nowMs: 0);
        _machine.Finish();
        return plan;
    }

    private void HearTargets()
    {
        foreach (var peer in _machine.Peers.All)
        {
            var node = Array.FindIndex(_members, member => member.Id == peer.Node);
            peer.End = EndOf(node);
            peer.Called!.Hear(new() { End = peer.End, Targets = { TargetOf(node, Service) } });
        }
    }

    private void HearCaller(int node)
    {
        var (peer, side) = _machine.Peers.Accept(_members[node], nowMs: 0);
        var caller = new Caller { Address = AddressOf(node), Name = $"{Client}_0" };
        peer.End = EndOf(node);
        side.Hear(
            new()
            {
                End = peer.End,
                Sets =
                {
                    new CallerSet { Services = { Service }, Callers = { caller } },
                },
            }
        );
    }

    private RankedOffer OfferOf(int node)
    {
        var member = _members[node];
        var entry = new ServiceEntry
        {
            Node = member.Id,
            NodeName = member.Name,
            InstanceId = TargetOf(node, Service).Id,
            Group = Group,
            Instance = InstanceName.Parse($"{Service}_0"),
            Address = member.Address,
            KeyHash = default,
            Labels = LabelSet.From([new(Offers.AddressLabel, Ipv4.Format(AddressOf(node)))]),
        };
        return new(entry, Tier: 0, Proximity.SameRack, member.Rack, "");
    }

    private sealed record Cost(int Links, int Rules, int Bytes);
}
