namespace Crux.Operations.Services;

/// <summary>What to do with a service's rollout.</summary>
/// <param name="Action">"pause", "resume", "promote" or "revert".</param>
public sealed record RolloutControlRequest(string Service, string Action, WaitChoice Wait);
