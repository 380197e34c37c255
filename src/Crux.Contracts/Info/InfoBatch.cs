namespace Crux.Contracts.Info;

/// <summary>The changes that one transaction made.</summary>
public sealed record InfoBatch(long Revision, IReadOnlyList<InfoWrite> Writes);
