namespace Crux.Operations.Trust;

/// <summary>What operators ordered.</summary>
/// <param name="IsOfHorde">Whether it is limited to the changes in one horde.</param>
public sealed record AuditListing(AuditJson Entries, bool IsOfHorde);
