namespace Crux.Operations.Monitoring;

/// <summary>One change in a history.</summary>
public sealed record HealthChangeJson(string At, string State, string Reason);
