using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>The answer of <c>crux why</c>.</summary>
[AnswerOf("why")]
public sealed record ExplanationJson(
    string Name,
    string List,
    string Instance,
    string Statement,
    int Wanted,
    int Ready,
    int Unplaced,
    uint Nodes,
    List<RuleEffectJson> Rules,
    string WaitsFor,
    string Refusal,
    List<InstanceJson> Instances,
    Dictionary<string, string> EnvoyValues,
    List<string> Healing,
    LoadJson? Load
)
{
    public static ExplanationJson Of(PlacementState state, ServiceState service) =>
        new(
            service.Name,
            service.List,
            service.Instance,
            service.Statement,
            service.Wanted,
            service.Ready,
            service.Unplaced,
            state.Nodes,
            RuleEffectJson.Of(service.Rules),
            service.WaitsFor,
            service.Refusal,
            InstanceJson.Of(state.Instances),
            new(service.EnvoyValues),
            [.. service.Healing],
            service.Load is { } load ? LoadJson.Of(load) : null
        );
}
