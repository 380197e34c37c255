using System.Collections.Concurrent;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>Resets the connections that the trust rules no longer allow, and those with a machine that has died.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class OpenConnections(NodeLink node)
{
    private static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ConnectionEnd, Watched> _open = [];

    /// <summary>Watches <paramref name="end"/> until it is disposed.</summary>
    /// <param name="peer">The node at the other side, which may be this one.</param>
    /// <param name="host">That node's address.</param>
    public T Watch<T>(T end, string peer, NetAddress host, Func<GatewayFacts, bool>? isAllowed = null)
        where T : ConnectionEnd
    {
        var watched = _open[end] = new Watched(peer, host.WithPort(node.Facts.Address.Port), isAllowed);
        end.Ended += () => _open.TryRemove(end, out _);
        // The rules may have changed since the caller read them.
        if (!watched.MayStay(node.Facts))
            end.Reset();
        return end;
    }

    public Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(FollowRulesAsync(stopping), ProbeMissingAsync(stopping));

    private async Task FollowRulesAsync(CancellationToken stopping)
    {
        var reviewed = node.Facts.State;
        await foreach (var facts in node.WatchAsync(stopping))
        {
            var state = facts.State;
            if (
                !Equals(state.Rules, reviewed.Rules)
                || !Equals(state.Peers, reviewed.Peers)
                || !Equals(state.Membership, reviewed.Membership)
            )
                Reset(watched => !watched.MayStay(facts));
            reviewed = state;
        }
    }

    private async Task ProbeMissingAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(ProbePeriod, stopping);
            var facts = node.Facts;
            var missing = _open.Select(it => it.Value).Where(it => !facts.IsMember(it.Peer)).DistinctBy(it => it.Peer);
            await Task.WhenAll(
                missing.Select(async one =>
                {
                    if (!facts.IsTrusted(one.Peer, Libc.BootMs) || !await MachineProbe.AnswersAsync(one.Host, stopping))
                        Reset(watched => watched.Peer == one.Peer);
                })
            );
        }
    }

    private void Reset(Func<Watched, bool> mustEnd)
    {
        foreach (var (end, _) in _open.Where(it => mustEnd(it.Value)))
            end.Reset();
    }

    private sealed record Watched(string Peer, NetAddress Host, Func<GatewayFacts, bool>? IsAllowed)
    {
        public bool MayStay(GatewayFacts facts) =>
            facts.IsTrusted(Peer, Libc.BootMs) && IsAllowed?.Invoke(facts) != false;
    }
}
