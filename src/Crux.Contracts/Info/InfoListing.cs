namespace Crux.Contracts.Info;

/// <summary>The entries under a prefix.</summary>
/// <param name="Revision">The store's revision when they were read. Watch from here to miss no change.</param>
public sealed record InfoListing(IReadOnlyList<InfoEntry> Entries, long Revision);
