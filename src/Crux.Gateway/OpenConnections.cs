using System.Collections.Concurrent;
using System.Net.Sockets;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>Resets the connections that the trust rules no longer allow, and those with a machine that has died.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class OpenConnections(NodeLink node)
{
    private const int MaxProbes = 2;

    private static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(1),
        ProbeLimit = TimeSpan.FromSeconds(2);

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

    // A machine whose daemon is not running still refuses the connection.
    private static async Task<bool> AnswersAsync(NetAddress address, CancellationToken stopping)
    {
        for (var probes = 0; probes < MaxProbes; probes++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            limit.CancelAfter(ProbeLimit);
            try
            {
                using var socket = new Socket(address.Family, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(address.ToEndPoint(), limit.Token);
                return true;
            }
            catch (SocketException problem)
                when (problem.SocketErrorCode is SocketError.ConnectionRefused or SocketError.TooManyOpenSockets)
            {
                return true;
            }
            catch (Exception problem) when (problem is SocketException or OperationCanceledException)
            {
                stopping.ThrowIfCancellationRequested();
            }
        }
        return false;
    }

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
                    if (!facts.IsTrusted(one.Peer, Libc.BootMs) || !await AnswersAsync(one.Host, stopping))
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
