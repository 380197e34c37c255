namespace Crux.Operations.Hordes;

/// <summary>A peer, and the apis that a horde shares with it. Null leaves a list of apis as it is.</summary>
public sealed record PeerTerms(string Name, string[]? Exports, string[]? Failover);
