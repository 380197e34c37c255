using Crux.Gateway;
using Crux.Launcher.Protocol;
using Google.Protobuf;

namespace Crux.Picket.Networks;

/// <summary>Works out, from one moment's facts, what the router, the name server and each peer must be told. It does no IO.</summary>
internal sealed class Planner
{
    private readonly NodeId _self;
    private readonly CallRules _rules;
    private readonly List<Target> _targets;
    private readonly SortedSet<Peer> _linked = new(
        Comparer<Peer>.Create((one, other) => one.Node.CompareTo(other.Node))
    );
    private readonly List<(Peer? Peer, HashSet<string> Services, List<Caller> Callers)> _callers = [];

    /// <param name="plan">Has the range, the blocks and the port. It gets the rest.</param>
    /// <param name="key">That of the node's WireGuard device; empty if it has none.</param>
    public Planner(NetworkFacts facts, CallRules rules, RouterPlan plan, ByteString key)
    {
        _self = facts.Self;
        _rules = rules;
        Plan = plan;
        Instances = new() { Range = plan.Range };
        _targets = [.. facts.Instances.Select(it => it.Target).Where(target => target.Address != 0)];
        AddLinks(facts.Peers, key);
        AddNames(facts, key);
        AddCallers();
        AddAdmissions();
    }

    public RouterPlan Plan { get; }

    /// <summary>For the name server.</summary>
    public KnownInstances Instances { get; }

    /// <summary>This node's callers, for each peer that has their services.</summary>
    public List<CallerSet> Callers { get; } = [];

    /// <summary>The peers whose addresses this node or another peer has too. They get no link.</summary>
    public List<Peer> Clashing { get; } = [];

    /// <summary>Whether an instance is of one of these apis, or has one of these names.</summary>
    public static bool IsAmong(Target target, IReadOnlySet<string> services) =>
        services.Contains(target.Instance) || services.Contains(ApiOf(target));

    public bool IsLinked(Peer peer) => _linked.Contains(peer);

    /// <summary>This node's instances of the services that these callers use.</summary>
    public List<Target> TargetsFor(IEnumerable<CallerSet> callers)
    {
        var services = callers.SelectMany(set => set.Services).ToHashSet();
        return _targets.FindAll(target => IsAmong(target, services));
    }

    /// <summary>The verdict on counted calls; null if their caller does not use their target.</summary>
    public SeenConnections? Judge(SeenCalls calls)
    {
        var verdicts =
            from target in _targets
            where target.Address == calls.Target
            from set in _callers
            where IsAmong(target, set.Services)
            from caller in set.Callers
            where caller.Address == calls.Caller && ConnectionRules.IsCallerName(caller.Name)
            select _rules.Judge(set.Peer?.Node ?? _self, caller, target);
        var verdict = verdicts.FirstOrDefault();
        verdict?.Count = calls.Count;
        return verdict;
    }

    private static string ApiOf(Target target) => target.Instance[..Math.Max(0, target.Instance.LastIndexOf('_'))];

    // What another node says must not break this one's rules.
    private static bool IsUsable(Target target, Peer peer) =>
        peer.Has(target.Address)
        && target.Ports is { } ports
        && ports.Tcp.Append(ports.Fallback).All(port => port <= ushort.MaxValue);

    private void AddLinks(IEnumerable<Peer> peers, ByteString key)
    {
        var blocks = Plan.Blocks.ToHashSet();
        HashSet<ByteString> keys = [key];
        // A node that is present wins over one that is only remembered.
        foreach (var peer in peers.Where(peer => peer.HasDevice).OrderBy(peer => peer.IsMissing))
        {
            if (blocks.Overlaps(peer.End.Blocks) || !keys.Add(peer.End.Key))
            {
                Clashing.Add(peer);
                continue;
            }
            blocks.UnionWith(peer.End.Blocks);
            _linked.Add(peer);
        }
        Plan.Peers.AddRange(
            _linked.Select(peer => new LinkPeer
            {
                Key = peer.End.Key,
                Endpoint = peer.Address.WithPort((ushort)peer.End.Port).ToString(),
                Blocks = { peer.End.Blocks },
                IsMutual = peer.Knows(key),
            })
        );
    }

    private void AddNames(NetworkFacts facts, ByteString key)
    {
        // A packet to a peer that lacks this node's key starts a handshake that fails, and the next comes only after 5 s.
        // So its instances keep their connections, and get no new ones until then.
        var remote =
            from peer in _linked
            where !peer.IsDead
            let takesCalls = peer.Knows(key) && peer is not { IsMissing: true, IsSilent: true }
            from target in peer.Called?.Heard?.Targets ?? []
            where IsUsable(target, peer)
            let offered = takesCalls ? target : new Target(target) { Readiness = Readiness.Stopping }
            select (Target: offered, IsAway: peer.IsMissing || peer.IsSilent || !peer.Called!.IsConnected);
        var byName = _targets
            .Select(target => (Target: target, IsAway: false))
            .Concat(remote)
            .SelectMany(it => new[] { (Name: it.Target.Instance, it), (Name: ApiOf(it.Target), it) })
            .ToLookup(it => it.Name, it => it.it);
        var places = new Dictionary<(string, string), int>();
        foreach (var service in facts.Services)
        {
            places[(service.Horde, service.Service)] = Plan.Services.Count;
            AddService(service, [.. byName[service.FullName]]);
        }
        foreach (var group in facts.Groups)
        {
            var names = group
                .Names.Select(it => new ServiceName
                {
                    Address = it.Address,
                    Service = places[(group.Horde, it.Service)],
                })
                .ToList();
            var members = group
                .Members.Select(it => (it.Target, it.Spec.Confined))
                .Where(it => it.Target.Address != 0)
                .ToList();
            if (members.Count > 0)
                Plan.Callers.Add(
                    new CallerGroup { Addresses = { members.Select(it => it.Target.Address) }, Names = { names } }
                );
            var callers = members.Select(it => new Caller
            {
                Address = it.Target.Address,
                Name = it.Target.Instance,
                Confined = it.Confined,
            });
            if (names.Count > 0)
                Callers.Add(
                    new()
                    {
                        Services = { names.Select(it => facts.Services[it.Service].FullName) },
                        Callers = { callers },
                    }
                );
        }
    }

    private void AddService(UsedService service, List<(Target Target, bool IsAway)> targets)
    {
        var ordered = TargetChoice.Order(targets);
        Plan.Services.Add(
            new Balancer
            {
                Choices = { TargetChoice.Choose(ordered) },
                Instances = { targets.Select(it => it.Target.Address) },
                Proxied = service.Proxied,
            }
        );
        var named = ordered.Select(it => new NamedInstance { Name = it.Target.HostName, Address = it.Target.Address });
        Instances.Services.Add(
            new ServiceInstances
            {
                Horde = service.Horde,
                Service = service.Service,
                Instances = { named },
            }
        );
    }

    private void AddCallers()
    {
        foreach (var set in Callers)
            _callers.Add((null, [.. set.Services], [.. set.Callers]));
        foreach (var peer in _linked.Where(peer => !peer.IsDead))
        {
            foreach (var set in peer.Calling?.Heard?.Sets ?? [])
                _callers.Add((peer, [.. set.Services], [.. set.Callers.Where(caller => peer.Has(caller.Address))]));
        }
    }

    private void AddAdmissions()
    {
        var sets = new Dictionary<AddressSet, int>();
        foreach (var target in _targets)
        {
            // A node that is away may still send to this address what is meant for an earlier instance.
            var callers =
                from set in _callers
                where IsAmong(target, set.Services)
                where set.Peer is null || set.Peer.Calling!.IsConnected || set.Peer.ToldIds.Contains(target.Id)
                from caller in set.Callers
                where _rules.Allow(set.Peer?.Node ?? _self, caller, target)
                select caller.Address;
            var admitted = new AddressSet { Addresses = { callers } };
            if (admitted.Addresses.Count == 0)
                continue;
            if (sets.TryAdd(admitted, sets.Count))
                Plan.Sets.Add(admitted);
            Plan.Admissions.Add(
                new Admission
                {
                    Id = target.Id,
                    Address = target.Address,
                    Callers = sets[admitted],
                    Ports = target.Ports,
                }
            );
        }
    }
}
