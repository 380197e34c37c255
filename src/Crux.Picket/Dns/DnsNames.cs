using System.Runtime.CompilerServices;
using Crux.Machines.Registry;
using Crux.Services.Hordes;
using Crux.Services.Reeve;

namespace Crux.Picket.Dns;

/// <summary>Looks names up in reeve's cache.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DnsNames(ReeveDriver reeve, string flock, Func<IHordeAccess?> hordes)
{
    /// <summary>Any local user can ask, so DNS gets only a part of the selectors that reeve follows. A further name fails until an earlier one has been unused for a minute.</summary>
    private const int MaxNames = 1_024,
        KeepMs = 60_000;

    /// <summary>Queries that wait for the steward; a further one fails.</summary>
    private const int MaxWaiting = 256;

    /// <summary>How long a query waits for the node to read its hordes.</summary>
    private static readonly TimeSpan HordeLimit = TimeSpan.FromSeconds(1);

    private readonly ConditionalWeakTable<ReeveAnswer, DnsTargets> _targets = [];
    private readonly Dictionary<Selector, long> _askedAt = [];
    private int _waiting;

    /// <summary>Completes at once unless the name is new.</summary>
    public async ValueTask<DnsTargets> FindAsync(DnsQuery query, CancellationToken cancellationToken)
    {
        var targets = await FindServiceAsync(query, cancellationToken);
        // A resolver takes NXDOMAIN for 'shop.crux' to mean that 'web1.shop.crux' does not exist either (RFC 8020).
        return targets.Code == DnsCode.NoSuchName && query.Group is { } group && await MayHaveNamesAsync(group)
            ? targets with
            {
                Code = DnsCode.NoError,
            }
            : targets;
    }

    private async ValueTask<bool> MayHaveNamesAsync(string group)
    {
        if (group.Equals(flock, StringComparison.OrdinalIgnoreCase))
            return true;
        if (!HordeNames.Holds(group) || hordes() is not { } known)
            return false;
        try
        {
            using var limit = new CancellationTokenSource(HordeLimit);
            return Interlocked.Increment(ref _waiting) > MaxWaiting
                || await known.ExistsAsync(group, limit.Token) != false;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private async ValueTask<DnsTargets> FindServiceAsync(DnsQuery query, CancellationToken cancellationToken)
    {
        if (query.Service is not { } service)
            return DnsTargets.Of(query);
        if (service.Group.Length > 0)
            service = new HordeQuery(flock, "", service).Candidates[0];
        try
        {
            return Interlocked.Increment(ref _waiting) <= MaxWaiting && Admit(service)
                ? _targets.GetValue(await reeve.FindAsync(service, cancellationToken), DnsTargets.Of)
                : DnsTargets.Failure;
        }
        catch (Exception problem) when (problem is InvalidOperationException or OperationCanceledException)
        {
            return DnsTargets.Failure;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private bool Admit(Selector service)
    {
        var now = Environment.TickCount64;
        lock (_askedAt)
        {
            if (
                _askedAt.Count == MaxNames
                && !_askedAt.ContainsKey(service)
                && !(
                    _askedAt.MinBy(it => it.Value) is var oldest
                    && now - oldest.Value > KeepMs
                    && _askedAt.Remove(oldest.Key)
                )
            )
                return false;
            _askedAt[service] = now;
            return true;
        }
    }
}
