using Crux.Gateway;
using Crux.Picket.Proxy;
using Crux.Services.Trust;

namespace Crux.Picket.Networks;

/// <summary>The trust rules for calls between private instances, with the verdicts so far. It does no IO.</summary>
/// <param name="first">Has the node, its group, and the rules that it had before it restarted.</param>
internal sealed class CallRules(GatewayState first)
{
    /// <summary>Beyond this, all verdicts are forgotten and made again.</summary>
    private const int MaxVerdicts = 1_000_000;

    private readonly Dictionary<(NodeId, string, string, bool), bool> _verdicts = [];
    private GatewayFacts _facts = new(first);
    private RulesInForce? _source;

    public GatewayState State => _facts.State;

    public void Update(RulesInForce source)
    {
        if (ReferenceEquals(source, _source))
            return;
        _source = source;
        var (rules, peers) = GatewayStates.RulesOf(source);
        _facts = new(new GatewayState(State) { Rules = rules ?? State.Rules, Peers = peers ?? State.Peers });
        _verdicts.Clear();
    }

    /// <param name="from">The node that vouches for the caller.</param>
    public SeenConnections Judge(NodeId from, Caller caller, Target target) =>
        ConnectionRules.Judge(_facts, from.ToString(), caller.Name, target.Instance, caller.Confined);

    /// <inheritdoc cref="Judge"/>
    public bool Allow(NodeId from, Caller caller, Target target)
    {
        var key = (from, caller.Name, target.Instance, caller.Confined);
        if (_verdicts.TryGetValue(key, out var isAllowed))
            return isAllowed;
        if (_verdicts.Count >= MaxVerdicts)
            _verdicts.Clear();
        return _verdicts[key] =
            ConnectionRules.IsCallerName(caller.Name) && Judge(from, caller, target).Problem.Length == 0;
    }
}
