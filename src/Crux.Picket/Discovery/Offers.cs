using Crux.Machines.Registry;

namespace Crux.Picket.Discovery;

/// <summary>Chooses among reeve's offers for programs that can't read them. It does no IO.</summary>
internal static class Offers
{
    /// <summary>The label that has the address of a private instance. It is empty if the instance has none in the flock.</summary>
    public const string AddressLabel = "crux.address";

    /// <summary>The label of an instance in a private network with no published port. The machines' networks can't reach it.</summary>
    public static readonly KeyValuePair<string, string> Unpublished = new("crux.network", "private");

    /// <summary>What DNS and templates list, best first. They can't give an instance on trial its share, so it appears only if nothing else serves.</summary>
    public static List<RankedOffer> Listed(RankedOffers ranked)
    {
        var serving = ranked
            .Offered.Where(offer => offer.Entry.Status is ServiceStatus.Serving or ServiceStatus.Degraded)
            .Where(offer => !offer.Entry.Labels.Pairs.Contains(Unpublished))
            .ToList();
        return serving.TrueForAll(IsOnTrial) ? serving : serving.FindAll(offer => !IsOnTrial(offer));
    }

    private static bool IsOnTrial(RankedOffer offer) => Staging.Of(offer.Entry)?.Stage == TrafficStage.Trial;
}
