using Crux.Machines.Registry;
using Google.Protobuf;

namespace Crux.Gateway;

/// <summary>Decides which instances of a service a gateway knows, and in which order a connection tries them. It does no IO.</summary>
public static class Routes
{
    /// <summary>So long an entry that has vanished is still tried, after all that are registered.</summary>
    public const int VanishedMs = 10 * 60_000;

    /// <summary>A node uses so many instances of a service, and so many more on trial. Each node picks others among equals.</summary>
    private const int MaxEntries = 32;

    /// <summary>For the daemon: the route for what reeve answers.</summary>
    public static Route Of(string horde, string service, ReeveAnswer answer, NodeId self)
    {
        var offered = answer
            .Ranked.Offered.OrderBy(offer => (offer.Tier, Rank(offer.Entry, self)))
            .Select(EntryOf)
            .ToList();
        var trials = offered.FindAll(entry => entry.Share > 0);
        // Those that this node knows stand for all on trial.
        foreach (var entry in trials.Take(MaxEntries).Where(_ => trials.Count > MaxEntries))
            entry.Share *= (double)trials.Count / MaxEntries;
        return new Route
        {
            Horde = horde,
            Service = service,
            Complete = answer.IsComplete,
            Entries = { offered.Where(entry => entry.Share == 0).Take(MaxEntries), trials.Take(MaxEntries) },
            LeftOut = { answer.Ranked.LeftOut.Select(offer => offer.Entry.InstanceId) },
        };
    }

    /// <summary>For the gateway: the route after an update.</summary>
    public static Route Merge(Route? before, Route update, long nowMs)
    {
        if (before is null || update.Unchanged)
            return before ?? update;
        var registered = update.Entries.Select(entry => entry.Id).Concat(update.LeftOut).ToHashSet();
        var known = before
            .Entries.Select(entry => new RouteEntry(entry) { VanishedBootMs = nowMs })
            .Concat(before.Vanished);
        return new Route(update)
        {
            Vanished = { known.Where(entry => !registered.Contains(entry.Id)).Take(MaxEntries) },
        };
    }

    /// <summary>An instance on trial comes first as often as its share says, and equals come in random order.</summary>
    /// <param name="isGone">Whether an entry's own node has said that it has stopped.</param>
    public static IEnumerable<RouteEntry> InOrderOfTrying(
        Route route,
        Predicate<RouteEntry> isGone,
        Random random,
        Func<long> clockMs
    )
    {
        var nowMs = clockMs();
        var draw = random.NextDouble();
        var chosen = route.Entries.FirstOrDefault(entry => entry.Share > 0 && (draw -= entry.Share) < 0);
        var offered = route.Entries.OrderBy(entry =>
            (isGone(entry), !ReferenceEquals(entry, chosen), entry.Tier, random.Next())
        );
        // A daemon that has no registry knows nothing of these, however long that lasts.
        var vanished = route
            .Vanished.Where(entry => !isGone(entry) && (!route.Complete || nowMs - entry.VanishedBootMs < VanishedMs))
            .OrderBy(entry => (-entry.VanishedBootMs, entry.Tier, random.Next()));
        return offered
            .TakeWhile((_, failed) => Attempts.MayFollow(failed, clockMs() - nowMs))
            .Concat(vanished.Take(Attempts.Granted));
    }

    private static int Rank(ServiceEntry entry, NodeId self) => HashCode.Combine(self, entry.Key);

    private static RouteEntry EntryOf(RankedOffer offer)
    {
        var entry = offer.Entry;
        return new RouteEntry
        {
            Node = entry.Node.ToString(),
            NodeName = entry.NodeName,
            Id = entry.InstanceId,
            Instance = entry.Instance.ToString(),
            Group = entry.Group,
            Address = entry.Address.ToString(),
            KeyHash = BytesOf(entry.KeyHash),
            NextKeyHash = BytesOf(entry.NextKeyHash),
            Tier = offer.Tier,
            Share = Staging.Of(entry) is { Stage: TrafficStage.Trial } staging ? staging.Share : 0,
            PlacedId = Staging.Of(entry)?.Id ?? "",
            Degraded = entry.Status != ServiceStatus.Serving,
        };
    }

    private static ByteString BytesOf(KeyHash hash) =>
        hash.IsNone ? ByteString.Empty : ByteString.CopyFrom(hash.ToArray());
}
