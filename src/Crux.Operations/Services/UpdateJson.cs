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
    /// <summary>That of <c>crux history</c> which has asked for it; null if a manifest or an update has.</summary>
    public long? ListRevision { get; init; }

    /// <summary>Null unless the service has an <c>image</c> line.</summary>
    public string? Image { get; init; }

    public string? ImageId { get; init; }

    /// <summary>For <c>--if-state</c>; null in a history.</summary>
    public string? StateId { get; init; }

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
        )
        {
            ListRevision = it.ListRevision == 0 ? null : it.ListRevision,
            Image = it.Image.Length == 0 ? null : it.Image,
            ImageId = it.ImageId.Length == 0 ? null : it.ImageId,
        };

    public static UpdateJson Of(ServiceState service, string lastOutput) =>
        Of(service.Name, service.Rollout.State, service.Rollout.Summary) with
        {
            Instances = service.Rollout.Instances,
            Ladder = RolloutStates.Rungs.Zip(service.Rollout.Rungs).ToDictionary(),
            Unknown = [.. service.Rollout.UnknownNodes],
            WaitsFor = service.Rollout.WaitsFor,
            LastOutput = lastOutput,
            StateId = service.Rollout.StateId.Length == 0 ? null : service.Rollout.StateId,
        };
}
