namespace Crux.Operations.Monitoring;

/// <summary>The calls of one kind.</summary>
public sealed record FlockCallJson(string From, string To, string Method, string Outcome, ulong Count, string LastAt);
