namespace Crux.Operations.History;

/// <summary>Which revisions of a list to show.</summary>
/// <param name="Number">Null for all.</param>
public sealed record HistoryRequest(string List, long? Number);
