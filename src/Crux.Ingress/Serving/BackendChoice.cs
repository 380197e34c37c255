using Crux.Gateway;

namespace Crux.Ingress.Serving;

/// <summary>Chooses the instance for a request. Immutable, and it does no IO.</summary>
/// <param name="offered">Those that the registry offers.</param>
/// <param name="vanished">Those that it has offered before. Their daemon may only be restarting.</param>
/// <param name="isComplete">Whether the registry is synchronized.</param>
internal sealed class BackendChoice(Backend[] offered, Backend[] vanished, bool isComplete)
{
    public bool HasOffers => offered.Length > 0;

    /// <summary>
    /// An instance on trial gets its share. The other requests go to the one that has the fewest open, and among those to the nearest.
    /// Null if there is none left.
    /// </summary>
    /// <param name="tried">Those that this request has failed on; null if it is new.</param>
    public Backend? Pick(List<Backend>? tried, long nowMs, Random random)
    {
        var draw = tried is null ? random.NextDouble() : double.PositiveInfinity;
        var start = offered.Length > 1 ? random.Next(offered.Length) : 0;
        Backend? best = null;
        var bestRank = default((bool, bool, int, int));
        for (var place = 0; place < offered.Length; place++)
        {
            var backend = offered[(start + place) % offered.Length];
            var entry = backend.Entry;
            if (entry.Share > 0 && (draw -= entry.Share) < 0)
                return backend;
            var rank = (backend.IsAvoided(nowMs), entry.Share > 0 || entry.Degraded, backend.Open, entry.Tier);
            if ((best is null || rank.CompareTo(bestRank) < 0) && tried?.Contains(backend) != true)
                (best, bestRank) = (backend, rank);
        }
        return best is null || best.IsAvoided(nowMs) ? PickVanished(tried, nowMs) ?? best : best;
    }

    /// <summary>The one that a client is to stay with; null if it is gone or failing.</summary>
    public Backend? Find(Predicate<Backend> isOwn, long nowMs) =>
        Array.Find(offered, isOwn) is { } own && !own.IsAvoided(nowMs) ? own : null;

    /// <summary>Says why a request for a service that sleeps has failed.</summary>
    /// <param name="ofWait">From <see cref="Demand.WaitAsync"/>.</param>
    /// <param name="ofAttempt">Without an offer it is about an instance that stopped when the service fell asleep, and would mislead.</param>
    public string JoinProblems(string ofWait, string ofAttempt) =>
        HasOffers || ofWait.Length == 0 ? $"{ofWait} {ofAttempt}".Trim() : ofWait;

    private Backend? PickVanished(List<Backend>? tried, long nowMs) =>
        vanished
            .Where(it => !it.IsGone && !it.IsAvoided(nowMs) && tried?.Contains(it) != true)
            .Where(it => !isComplete || nowMs - it.Entry.VanishedBootMs < Routes.VanishedMs)
            .MinBy(it => it.Open);
}
