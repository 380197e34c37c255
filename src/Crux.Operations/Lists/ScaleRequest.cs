namespace Crux.Operations.Lists;

/// <summary>How many instances a service is to have.</summary>
public sealed record ScaleRequest(string Service, int Count, bool IsDryRun, ApplyTerms Terms);
