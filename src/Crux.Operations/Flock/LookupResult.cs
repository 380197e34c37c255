using Crux.Cli.Json;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary>The candidates of a look-up, best first. One that is not offered has no rank.</summary>
internal sealed record LookupResult(string Selector, List<(int? Rank, Offer Offer)> Offers, StewardState Steward, string Note, ulong Revision);
