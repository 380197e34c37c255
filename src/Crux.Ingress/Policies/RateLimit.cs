using System.Net;
using Crux.Ingress.Serving;
using Crux.Listening;

namespace Crux.Ingress.Policies;

/// <summary>The <c>limit</c> of one route on one node: a token bucket for each client. It does no IO.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RateLimit(double perSecond, int burst)
{
    /// <summary>While so many clients have used up a part of their burst, further ones share one bucket.</summary>
    public const int MaxClients = 65_536;

    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(10);

    private readonly Dictionary<IPAddress, Allowance> _clients = [];
    private readonly Allowance _others = new(burst, perSecond, TimeSpan.Zero);
    private TimeSpan _sweepAt;

    /// <summary>Counts a request and returns zero; or else how long its client must wait.</summary>
    public TimeSpan Take(IPAddress client, long nowMs)
    {
        var key = ClientLimits.KeyOf(client);
        var now = TimeSpan.FromMilliseconds(nowMs);
        lock (_clients)
        {
            if (now >= _sweepAt)
                Sweep(now);
            if (!_clients.TryGetValue(key, out var bucket))
                bucket = _clients.Count < MaxClients ? _clients[key] = new(burst, perSecond, now) : _others;
            var lacking = 1 - bucket.At(now);
            if (lacking > 0)
                return TimeSpan.FromSeconds(Math.Ceiling(lacking / perSecond));
            bucket.Take(1, now);
            return TimeSpan.Zero;
        }
    }

    // A full bucket says no more than a missing one.
    private void Sweep(TimeSpan now)
    {
        _sweepAt = now + SweepPeriod;
        foreach (var (client, bucket) in _clients)
        {
            if (bucket.At(now) >= burst)
                _clients.Remove(client);
        }
    }
}
