namespace Crux.Cli.Monitoring;

/// <summary>The calls of one kind.</summary>
internal sealed record FlockCallJson(string From, string To, string Method, string Outcome, ulong Count, string LastAt);
