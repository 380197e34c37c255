namespace Crux.Intent.Snapshots;

/// <summary>Why a rollout is reverted, as a clause, and the instance that it is about.</summary>
public sealed record RolloutFailure(string Reason, string Id = "", string Node = "");
