using Crux.Gateway;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Services.Hordes;
using Crux.Services.Trust;
using Google.Protobuf;

namespace Crux.Picket.Proxy;

/// <summary>Puts together what the gateway must know. A part whose source has not changed stays the same object.</summary>
/// <remarks>Not thread-safe, except for <see cref="QueryOf"/>.</remarks>
public sealed class GatewayStates(NodeContext node)
{
    private Dictionary<(string Horde, string Service), (ReeveAnswer? Answer, Route Route)> _routes = [];
    private (GroupSnapshot? View, Membership Message) _members = (null, new());
    private (RulesInForce? Source, Rules? Rules, PeerRules? Peers) _rules;

    /// <summary>Leaves out what a gateway has had with <paramref name="last"/>.</summary>
    public static GatewayState Shorten(GatewayState state, GatewayState? last)
    {
        if (last is null)
            return state;
        var known = last.Routes.ToHashSet(ReferenceEqualityComparer.Instance);
        return new GatewayState
        {
            Serial = state.Serial,
            Node = state.Node,
            Address = state.Address,
            Group = state.Group,
            Socket = state.Socket,
            Routes =
            {
                state.Routes.Select(it =>
                    known.Contains(it)
                        ? new()
                        {
                            Horde = it.Horde,
                            Service = it.Service,
                            Unchanged = true,
                        }
                        : it
                ),
            },
            HostUses = { state.HostUses },
            Callers = { state.Callers.Except<TunnelCaller>(last.Callers, ReferenceEqualityComparer.Instance) },
            Rules = Equals(state.Rules, last.Rules) ? null : state.Rules,
            Peers = Equals(state.Peers, last.Peers) ? null : state.Peers,
            Membership = Equals(state.Membership, last.Membership) ? null : state.Membership,
            Instances = Equals(state.Instances, last.Instances) ? null : state.Instances,
            Ingress = Equals(state.Ingress, last.Ingress) ? null : state.Ingress,
        };
    }

    public HordeQuery QueryOf(string horde, string service) => new(node.Facts.Group, horde, Selector.Parse(service));

    /// <summary>Without the serial, the uses of the machine's network and the callers.</summary>
    public async Task<GatewayState> ComposeAsync(
        IEnumerable<(string Horde, string Service)> used,
        CancellationToken cancellationToken
    )
    {
        var routes = await Task.WhenAll(used.Distinct().Select(key => FindAsync(key, cancellationToken)));
        _routes = routes.ToDictionary(it => (it.Route.Horde, it.Route.Service));
        var view = node.View.Current;
        UpdateMembers(view);
        UpdateRules(node.Rules.Current.For(view));
        return new GatewayState
        {
            Node = node.Facts.Id.ToString(),
            Address = node.Facts.Address.ToString(),
            Group = node.Facts.Group,
            Socket = Path.GetFullPath(node.Options.Socket),
            Routes = { routes.Select(it => it.Route) },
            Rules = _rules.Rules,
            Peers = _rules.Peers,
            Membership = _members.Message,
        };
    }

    private async Task<(ReeveAnswer? Answer, Route Route)> FindAsync(
        (string Horde, string Service) key,
        CancellationToken cancellationToken
    )
    {
        var before = _routes.GetValueOrDefault(key);
        try
        {
            var answer = await QueryOf(key.Horde, key.Service).FindAsync(node.Reeve, cancellationToken);
            if (ReferenceEquals(answer, before.Answer))
                return before;
            var route = Routes.Of(key.Horde, key.Service, answer, node.Facts.Id);
            return (answer, route.Equals(before.Route) ? before.Route : route);
        }
        catch (InvalidOperationException)
        {
            // Reeve follows too many selectors.
            return (null, before.Route ?? new() { Horde = key.Horde, Service = key.Service });
        }
    }

    private void UpdateMembers(GroupSnapshot view)
    {
        if (ReferenceEquals(view, _members.View))
            return;
        var message = new Membership
        {
            Members = { view.Members.Select(member => member.Id.ToString()) },
            Partial = view.IsPartial,
            ShutOut = { view.ShutOut.Select(id => id.ToString()) },
        };
        _members = (view, message.Equals(_members.Message) ? _members.Message : message);
    }

    private void UpdateRules(RulesInForce source)
    {
        if (ReferenceEquals(source, _rules.Source))
            return;
        var (rules, peers) = RulesOf(source);
        _rules = (source, rules, peers);
    }

    /// <summary>What a restarted daemon has yet to learn is null, so the gateway keeps what it has.</summary>
    public static (Rules? Rules, PeerRules? Peers) RulesOf(RulesInForce source)
    {
        var peers = source.Peers?.SelectMany(horde =>
            horde.Select(peer => new PeerRule
            {
                Horde = horde.Key,
                Group = peer.Group,
                Exports = { peer.Exports },
                Foreign = peer.IsForeign,
            })
        );
        // But what it had before the node joined is void, and an empty message says so.
        var rules =
            source.IsArriving ? new Rules()
            : source.IsBlind ? null
            : new Rules { Set = UnsafeByteOperations.UnsafeWrap(source.Set.Bytes) };
        return (rules, peers is null ? null : new() { Rules = { peers } });
    }
}
