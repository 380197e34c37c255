namespace Crux.Operations.Flock;

/// <summary>One who voted before a refounding.</summary>
public sealed record FormerVoterJson(string Name, string NodeId, string Address, string Presence);
