namespace Crux.Operations.Trust;

/// <summary>What is to happen to calls that match no rule.</summary>
/// <param name="Target">The api or instance that is called; null for the whole flock.</param>
public sealed record NewTrustMode(TrustMode Mode, string? Target);
