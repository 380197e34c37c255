namespace Crux.Gateway;

/// <summary>Gets the keys for each new route while the daemons run, so that even its first connection needs neither of them.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class RoutePreparer(TunnelBook tunnels, CallerIdentity identity, CancellationToken stopping)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30),
        RetryDelay = TimeSpan.FromSeconds(5);

    // By node, entry, key and caller. The result is whether it has succeeded.
    private Dictionary<(string, string, Google.Protobuf.ByteString, string), Task<bool>> _attempts = [];

    /// <param name="uses">Every <c>uses</c> on this node.</param>
    public void Prepare(GatewayFacts facts, IEnumerable<(string Caller, string Service)> uses)
    {
        var before = _attempts;
        _attempts = [];
        foreach (var (caller, service) in uses.Distinct())
        {
            foreach (var entry in facts.FindRoute(caller, service)?.Entries ?? [])
            {
                var key = (entry.Node, entry.Id, entry.KeyHash, entry.KeyHash.IsEmpty ? "" : caller);
                if ((entry.KeyHash.IsEmpty && entry.Node == facts.State.Node) || _attempts.ContainsKey(key))
                    continue;
                var attempt = before.GetValueOrDefault(key);
                _attempts[key] = attempt is null or { IsCompletedSuccessfully: true, Result: false }
                    ? TryAsync(caller, entry)
                    : attempt;
            }
        }
    }

    private async Task<bool> TryAsync(string caller, RouteEntry entry)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(Limit);
        try
        {
            await Task.Yield();
            await (
                entry.KeyHash.IsEmpty
                    ? tunnels.IntroduceAsync(entry.Node, limit.Token)
                    : identity.PrepareAsync(caller, entry, limit.Token)
            );
            return true;
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            await Task.Delay(RetryDelay, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return false;
        }
    }
}
