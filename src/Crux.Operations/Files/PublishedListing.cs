using Crux.Intent.Muster;
using Crux.Pastiche;
using Crux.Placement.Muster;
using Crux.Protos;

namespace Crux.Operations.Files;

/// <summary>The published programs, and their files by checksum.</summary>
public sealed record PublishedListing(IReadOnlyList<MusterRecordJson> Records, ILookup<string, FileLocation> Files);
