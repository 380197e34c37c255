using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>What would happen to one service.</summary>
public sealed record ServiceChangeJson(
    string Name,
    List<string> Before,
    List<string> After,
    int Wanted,
    int Unplaced,
    List<RuleEffectJson> Rules,
    SortedDictionary<string, int> Totals,
    List<PlanStepJson> Steps
)
{
    public static ServiceChangeJson Of(ServiceChange change) =>
        new(
            change.Name,
            [.. change.Before],
            [.. change.After],
            change.Wanted,
            change.Unplaced,
            RuleEffectJson.Of(change.Rules),
            new(change.Totals, StringComparer.Ordinal),
            [.. change.Steps.Select(step => new PlanStepJson(step.Action, step.Index, step.From, step.To, step.After))]
        );
}
