namespace Crux.Operations.Flock;

/// <summary>A node that waits to be let in.</summary>
public sealed record PendingJson(string Id, string Name, string Address, double WaitsForSeconds);
