using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>The services that have a rollout.</summary>
/// <param name="LastOutput">Of the failing instance, if one service was asked for.</param>
public sealed record RolloutOverview(List<ServiceState> Services, string LastOutput);
