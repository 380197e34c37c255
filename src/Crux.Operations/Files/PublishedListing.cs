using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>The published programs, and their files by checksum.</summary>
public sealed record PublishedListing(IReadOnlyList<MusterRecordJson> Records, ILookup<string, FileLocation> Files);
