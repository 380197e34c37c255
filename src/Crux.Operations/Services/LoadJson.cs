using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>How the count of a service follows its load. What it lacks a line or a measurement for is null.</summary>
/// <param name="Requests">The open ones of all instances together. The target is for each.</param>
/// <param name="Limit">"max", "room", "not-serving", "hold", "rollout", "unmeasured" or "delay".</param>
/// <param name="Decisions">The newest first.</param>
public sealed record LoadJson(
    bool Asleep,
    int? CpuPercent,
    int? CpuTarget,
    double? Requests,
    int? RequestsTarget,
    string? Limit,
    List<LoadJson.CountChange> Decisions
)
{
    public static LoadJson Of(LoadState load) =>
        new(
            load.Asleep,
            load.HasCpuPercent ? load.CpuPercent : null,
            load.CpuTarget > 0 ? load.CpuTarget : null,
            load is { HasRequests: true, RequestsTarget: > 0 } ? load.Requests : null,
            load.RequestsTarget > 0 ? load.RequestsTarget : null,
            load.Limit switch
            {
                LoadLimit.None => null,
                LoadLimit.NotServing => "not-serving",
                var other => $"{other}".ToLowerInvariant(),
            },
            [
                .. load.Decisions.Select(it => new CountChange(
                    DateTimeOffset.FromUnixTimeMilliseconds(it.UnixMs),
                    it.From,
                    it.To,
                    it.Reason
                )),
            ]
        );

    public sealed record CountChange(DateTimeOffset At, int From, int To, string Reason);
}
