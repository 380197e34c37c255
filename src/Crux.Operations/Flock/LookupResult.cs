using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>The candidates of a look-up, best first. One that is not offered has no rank.</summary>
public sealed record LookupResult(
    string Selector,
    List<(int? Rank, Offer Offer)> Offers,
    StewardState Steward,
    string Note,
    ulong Revision
);
