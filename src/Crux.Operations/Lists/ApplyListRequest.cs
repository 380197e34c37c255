namespace Crux.Operations.Lists;

/// <summary>Which list or Compose project to apply.</summary>
public sealed record ApplyListRequest(ListOrProject Source, ApplyTerms Terms);
