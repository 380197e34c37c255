namespace Crux.Operations.Lists;

/// <summary>Which list or Compose project to plan.</summary>
public sealed record PlanListRequest(ListOrProject Source, ListOverrides Overrides);
