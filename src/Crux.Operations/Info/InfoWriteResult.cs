namespace Crux.Operations.Info;

/// <summary>The result of a write to group info.</summary>
/// <param name="Unmet">Why nothing was changed, as a clause; null if it succeeded.</param>
public sealed record InfoWriteResult(long Revision, string? Unmet);
