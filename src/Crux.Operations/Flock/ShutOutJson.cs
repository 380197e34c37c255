namespace Crux.Operations.Flock;

/// <summary>A node that is shut out: revoked, or else denied.</summary>
public sealed record ShutOutJson(string Id, string Name, string Address, ulong Order, bool Revoked);
