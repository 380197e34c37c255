namespace Crux.Operations.Views;

/// <summary>What a view is limited to. An empty text means all.</summary>
public sealed record ViewFilter(string Service, string Node, string List, int? Limit);
