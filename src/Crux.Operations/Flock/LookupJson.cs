using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary><c>crux lookup --json</c>.</summary>
[AnswerOf("lookup")]
public sealed record LookupJson(
    string Selector,
    IReadOnlyList<OfferJson> Offers,
    string Steward,
    string Note,
    ulong Revision
)
{
    public static LookupJson Of(LookupResult found) =>
        new(found.Selector, [.. found.Offers.Select(ToJson)], Words.Of(found.Steward), found.Note, found.Revision);

    private static OfferJson ToJson((int? Rank, Offer Offer) it) =>
        new(
            it.Rank,
            it.Rank is null ? null : it.Offer.Tier,
            it.Rank is not null,
            Words.Of(it.Offer.Proximity),
            it.Offer.Rack,
            it.Offer.Reason,
            ServiceJson.Of(it.Offer.Entry)
        );
}
