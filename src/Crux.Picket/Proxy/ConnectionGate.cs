using System.Collections.Concurrent;
using Crux.Machines.Trust;
using Crux.Node.Systems;
using Crux.Picket.Checks;
using Crux.Services.Trust;

namespace Crux.Picket.Proxy;

/// <summary>Connects callers to this node's plain programs if the trust rules allow it, and resets connections that are no longer allowed.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConnectionGate(NodeContext node, StatusBoard board)
{
    /// <summary>The method that a connection counts as.</summary>
    private const string Method = "/tcp/Connect";

    private readonly ConcurrentDictionary<SocketEnd, Func<bool>> _open = [];
    private readonly OwnPorts _ports = new(node.Facts.Address.ToIPAddress());

    public Task RunAsync(CancellationToken stopping) => Task.WhenAll(ReviewAsync(node.View.WatchAsync(stopping)), ReviewAsync(node.Rules.WatchAsync(stopping)));

    /// <summary>Resets <paramref name="end"/> as soon as a change of the members or the rules makes <paramref name="isAllowed"/> false.</summary>
    public SocketEnd Guard(SocketEnd end, Func<bool> isAllowed)
    {
        _open[end] = isAllowed;
        end.Disposed += () => _open.TryRemove(end, out _);
        if (!isAllowed())
            end.Reset();
        return end;
    }

    /// <exception cref="IOException">The rules forbid it, or the instance is not here.</exception>
    public async Task<SocketEnd> OpenAsync(NodeId from, TunnelRequest request, CancellationToken cancellationToken)
    {
        if (request.Version != TunnelKey.Version || !NameRules.Holds(request.Caller) || request.Caller.StartsWith(RuleSet.ReservedPrefix, StringComparison.Ordinal))
            throw new IOException("The request has another version, or names no valid caller.");
        var view = board.Current.FirstOrDefault(it => it.Status.Pid != 0 && Registrar.EntryIdOf(it.View.State) == request.Entry)?.View;
        if (view is not { Spec.Ports: [var port, ..] } || InstanceName.Parse(view.Spec.Instance).ToString() != request.Instance)
            throw new IOException("It has stopped, or has no 'port' line.");
        // The caller's horde may be a peer.
        if (HordeNames.HordeOf(request.Instance) is { Length: > 0 } horde && horde != HordeNames.HordeOf(request.Caller) && node.Operators.Hordes is { } hordes)
            await hordes.LoadAsync(cancellationToken);
        var (caller, target, rules) = (PartyOf(request.Caller), PartyOf(request.Instance), node.Rules.Current);
        var (verdict, problem) = Judge(rules, from, caller, target);
        if (!verdict.IsNews && problem is null)
            node.Calls.Allowed.Add(caller, target, Method, denied: false, passed: true, 1);
        if (verdict.IsNews && node.Calls.Add(caller, target, Method, verdict.Ground == TrustGround.Denied, problem is null, 1) && problem is not null)
            node.Events.Publish("alarm", problem);
        if (problem is not null)
            throw new IOException(problem);
        var socket = await _ports.ConnectAsync(view.State, view.State.Ports[port.Name], cancellationToken);
        return Guard(new SocketEnd(socket), () => node.View.Current.Find(from) is not null && (ReferenceEquals(rules, node.Rules.Current) || Judge(node.Rules.Current, from, caller, target).Problem is null));
    }

    private TrustParty PartyOf(string fullName) => new(HordeNames.HordeOf(fullName) is { Length: > 0 } horde ? horde : node.Facts.Group, HordeNames.LocalOf(fullName));

    private string NameOf(TrustParty party) => party.Group == node.Facts.Group ? party.Name : party.ToString();

    private async Task ReviewAsync<T>(IAsyncEnumerable<T> changes)
    {
        await foreach (var change in changes)
        {
            foreach (var (end, _) in _open.Where(it => !it.Value()))
                end.Reset();
        }
    }

    private (TrustVerdict Verdict, string? Problem) Judge(RulesInForce rules, NodeId from, TrustParty caller, TrustParty target)
    {
        var api = TrustParty.ApiOf(target.Name);
        var (mode, about) = HordeRules.About(rules.Set, target, target.Group == node.Facts.Group ? null : rules.PeersOf(target.Group));
        var verdict = new RuleTable(mode, about).For(caller.Group, caller.Name).JudgePage(Method);
        var isBanned = rules.Set.Bans.Any(ban => ban.IsForGood
            && (((ban.Node, ban.Service) == (from, caller.Name) && (ban.To.Length == 0 || ban.To == target.Name || ban.To == api)) || (ban.Node, ban.Service, ban.To) == (node.Facts.Id, target.Name, "")));
        return (verdict, rules.IsBlind ? "Its node has not received the trust rules yet."
            : isBanned ? $"An operator has revoked {NameOf(caller)} or {NameOf(target)} on its node. See 'crux trust rules'."
            : verdict.IsPermitted ? null : $"The trust rules don't let {NameOf(caller)} connect to {NameOf(target)}. See 'crux trust why {NameOf(caller)} {NameOf(target)} {Method[1..]}'.");
    }
}
