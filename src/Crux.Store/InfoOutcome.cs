namespace Crux.Store;

/// <summary>The result of a transaction.</summary>
/// <param name="Succeeded">False if a condition did not hold.</param>
/// <param name="Revision">The store's revision after the transaction.</param>
public sealed record InfoOutcome(bool Succeeded, long Revision);
