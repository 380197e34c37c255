using Crux.Cli.Text;
using Crux.Intent.Muster;
using Crux.Pastiche;
using Crux.Placement.Muster;
using Crux.Protos;

namespace Crux.Cli.Files;

/// <summary>The published programs, and their files by checksum.</summary>
internal sealed record PublishedListing(IReadOnlyList<MusterRecordJson> Records, ILookup<string, FileLocation> Files);
