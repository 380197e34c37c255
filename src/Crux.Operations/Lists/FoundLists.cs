namespace Crux.Operations.Lists;

/// <summary>All applied lists, or the one that was named.</summary>
public sealed record FoundLists(ListsJson Answer, bool IsNamed);
