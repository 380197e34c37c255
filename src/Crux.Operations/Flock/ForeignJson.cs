namespace Crux.Operations.Flock;

/// <summary>Another flock of the same secret.</summary>
public sealed record ForeignJson(string Bloc, string Flock, string? Uuid, string Address);
