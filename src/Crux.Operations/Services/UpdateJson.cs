using Crux.Intent;
using Crux.Scheduling;
using Crux.Scheduling.Rollouts;

namespace Crux.Operations.Services;

/// <summary>One rollout of a service.</summary>
public sealed record UpdateJson(
    string Name,
    long Number,
    string State,
    string Cause,
    string From,
    string To,
    string StartedAt,
    string? EndedAt,
    string Reason,
    double GapSeconds,
    int Instances,
    Dictionary<string, int> Ladder,
    List<string> Unknown,
    string WaitsFor,
    string LastOutput
)
{
    public static UpdateJson Of(string name, string state, RolloutSummary it) =>
        new(
            name,
            it.Number,
            state,
            it.Cause,
            it.From,
            it.To,
            Words.At(it.StartedUnixMs),
            it.EndedUnixMs == 0 ? null : Words.At(it.EndedUnixMs),
            it.Reason,
            it.GapMs / 1000.0,
            it.Instances,
            [],
            [],
            "",
            ""
        );

    public static UpdateJson Of(ServiceState service, string lastOutput) =>
        Of(service.Name, service.Rollout.State, service.Rollout.Summary) with
        {
            Instances = service.Rollout.Instances,
            Ladder = RolloutStates.Rungs.Zip(service.Rollout.Rungs).ToDictionary(),
            Unknown = [.. service.Rollout.UnknownNodes],
            WaitsFor = service.Rollout.WaitsFor,
            LastOutput = lastOutput,
        };
}
