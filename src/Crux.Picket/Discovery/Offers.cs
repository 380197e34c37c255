using Crux.Machines.Registry;

namespace Crux.Picket.Discovery;

/// <summary>Chooses among reeve's offers for programs that can't read them. It does no IO.</summary>
internal static class Offers
{
    /// <summary>What DNS and templates list, best first. They can't give an instance on trial its share, so it appears only if nothing else serves.</summary>
    public static List<RankedOffer> Listed(RankedOffers ranked)
    {
        var serving = ranked.Offered.Where(offer => offer.Entry.Status is ServiceStatus.Serving or ServiceStatus.Degraded).ToList();
        return serving.TrueForAll(IsOnTrial) ? serving : serving.FindAll(offer => !IsOnTrial(offer));
    }

    /// <summary>The order in which one connection tries them: an instance on trial first as often as its share says, and equals in random order.</summary>
    public static IEnumerable<ServiceEntry> InOrderOfTrying(RankedOffers ranked, Random random)
    {
        var draw = random.NextDouble();
        var chosen = ranked.Offered.FirstOrDefault(offer => IsOnTrial(offer) && (draw -= Staging.Of(offer.Entry)!.Share) < 0);
        return ranked.Offered.OrderBy(offer => (!ReferenceEquals(offer, chosen), offer.Tier, random.Next())).Select(offer => offer.Entry);
    }

    private static bool IsOnTrial(RankedOffer offer) => Staging.Of(offer.Entry)?.Stage == TrafficStage.Trial;
}
