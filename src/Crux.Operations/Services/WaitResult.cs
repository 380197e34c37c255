using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>What proctor showed at the end of a wait.</summary>
/// <param name="Instances">For a program all of them, also if the state is a summary.</param>
public sealed record WaitResult(
    PlacementState State,
    WaitVerdict Verdict,
    List<(ServiceState Service, string LastOutput)> Rollouts,
    IList<InstanceState> Instances
)
{
    public FailedJobJson? FailedJob { get; init; }
}
