using Crux.Machines.Trust;
using Google.Protobuf;

namespace Crux.Gateway;

/// <summary>All that a gateway has heard from its daemon. It stays true while the daemon is away. Immutable, and it does no IO.</summary>
public sealed class GatewayFacts
{
    /// <summary>So long a node that has left the flock keeps its connections, if its machine answers. Its daemon may be restarting.</summary>
    public const int MissingMs = 10 * 60_000;

    private readonly Dictionary<(string Horde, string Service), Route> _routes;
    private readonly Dictionary<(string Horde, string Service), ServiceInstances> _instances;
    private readonly Dictionary<ByteString, TunnelCaller> _callers;
    private readonly HashSet<string> _hosts,
        _members;

    /// <param name="state">A whole one, as <see cref="State"/> gives it.</param>
    public GatewayFacts(GatewayState state, GatewayFacts? before = null)
    {
        State = state;
        _routes = state.Routes.ToDictionary(route => (route.Horde, route.Service));
        _instances = (state.Instances?.Services ?? []).ToDictionary(service => (service.Horde, service.Service));
        _callers = state.Callers.DistinctBy(caller => caller.Pin).ToDictionary(caller => caller.Pin);
        _hosts = [.. state.Callers.Select(caller => caller.Host)];
        _members =
            before is not null && ReferenceEquals(state.Membership, before.State.Membership)
                ? before._members
                : [.. state.Membership?.Members ?? []];
        Rules =
            ReferenceEquals(state.Rules, before?.State.Rules) ? before?.Rules
            : state.Rules is not null && RuleSetCodec.TryRead(state.Rules.Set.Span, out var set) ? set
            : null;
        Address = NetAddress.TryParse(state.Address, out var address) ? address : default;
    }

    public GatewayState State { get; }

    /// <summary>False until a daemon has spoken.</summary>
    public bool IsKnown => State.Node.Length > 0;

    /// <summary>The node's address, with the flock's port.</summary>
    public NetAddress Address { get; }

    /// <summary>Null while the node knows that there are rules, and has none of them.</summary>
    public RuleSet? Rules { get; }

    public Route? FindRoute(string caller, string service) =>
        _routes.GetValueOrDefault((HordeNames.HordeOf(caller), service));

    public IReadOnlyList<NamedInstance> FindInstances(string caller, string service) =>
        _instances.GetValueOrDefault((HordeNames.HordeOf(caller), service))?.Instances ?? [];

    public TunnelCaller? FindCaller(ByteString pin) => _callers.GetValueOrDefault(pin);

    /// <summary>Whether a node that may open tunnels has this address.</summary>
    public bool IsCallerAt(NetAddress host) => _hosts.Contains(host.ToString());

    public bool IsMember(string node) => node == State.Node || _members.Contains(node);

    /// <summary>Whether connections from and to a node may exist.</summary>
    public bool IsTrusted(string node, long nowMs) => IsMember(node) || IsStillTrusted(State.Membership, node, nowMs);

    public IEnumerable<PeerAccess> PeersOf(string horde) =>
        (State.Peers?.Rules ?? [])
            .Where(rule => rule.Horde == horde)
            .Select(rule => new PeerAccess(rule.Group, rule.Exports, rule.Foreign));

    public GatewayFacts After(GatewayState update, long nowMs)
    {
        var membership = update.Membership is null ? State.Membership : Merge(update.Membership, nowMs);
        var members = update.Membership?.Members.ToHashSet() ?? _members;
        var callers = update
            .Callers.Concat(State.Callers)
            .DistinctBy(caller => caller.Node)
            .Where(caller => members.Contains(caller.Node) || IsStillTrusted(membership, caller.Node, nowMs));
        var state = new GatewayState
        {
            Serial = update.Serial,
            Node = update.Node,
            Address = update.Address,
            Group = update.Group,
            Socket = update.Socket,
            Routes =
            {
                update.Routes.Select(route =>
                    Routes.Merge(_routes.GetValueOrDefault((route.Horde, route.Service)), route, nowMs)
                ),
            },
            HostUses = { update.HostUses },
            Callers = { callers },
            Rules = update.Rules ?? State.Rules,
            Peers = update.Peers ?? State.Peers,
            Membership = membership,
            Ingress = update.Ingress ?? State.Ingress,
            Instances = update.Instances ?? State.Instances,
        };
        return new(state, this);
    }

    private static bool IsStillTrusted(Membership? membership, string node, long nowMs) =>
        membership is not null
        && !membership.ShutOut.Contains(node)
        && (
            membership.Partial
            || (membership.MissingBootMs.TryGetValue(node, out var since) && nowMs - since < MissingMs)
        );

    private Membership Merge(Membership update, long nowMs)
    {
        var merged = update.Clone();
        var members = update.Members.ToHashSet();
        var missing = _members
            .Select(node => KeyValuePair.Create(node, nowMs))
            .Concat(State.Membership?.MissingBootMs ?? []);
        foreach (var (node, since) in missing.Where(it => !members.Contains(it.Key) && nowMs - it.Value < MissingMs))
            merged.MissingBootMs[node] = since;
        return merged;
    }
}
