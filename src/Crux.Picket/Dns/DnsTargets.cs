using Crux.Machines.Registry;
using Crux.Picket.Discovery;

namespace Crux.Picket.Dns;

/// <summary>The addresses of one name, in tiers from the best down.</summary>
/// <param name="Hosts">Each host once, in its best tier.</param>
internal sealed record DnsTargets(DnsCode Code, NetAddress[][] Endpoints, NetAddress[][] Hosts)
{
    public static DnsTargets Failure { get; } = new(DnsCode.ServerFailure, [], []);

    public static DnsTargets Of(DnsQuery query) =>
        new(
            query.Code,
            [],
            query.Host is { } host
                ?
                [
                    [host],
                ]
                : []
        );

    public static DnsTargets Of(ReeveAnswer answer)
    {
        var offers = Offers.Listed(answer.Ranked);
        return offers.Count == 0 && !answer.IsComplete
            ? Failure
            : new(
                offers.Count == 0 ? DnsCode.NoSuchName : DnsCode.NoError,
                InTiers(offers.DistinctBy(offer => offer.Entry.Address)),
                InTiers(offers.DistinctBy(offer => offer.Entry.Address.WithPort(0)))
            );

        static NetAddress[][] InTiers(IEnumerable<RankedOffer> offers) =>
            [.. offers.GroupBy(offer => offer.Tier, offer => offer.Entry.Address).Select(tier => tier.ToArray())];
    }
}
