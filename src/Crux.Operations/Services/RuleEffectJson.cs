using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>A placement rule, and how many nodes it removed.</summary>
public sealed record RuleEffectJson(string Rule, int Removed)
{
    public static List<RuleEffectJson> Of(IEnumerable<RuleEffect> rules) =>
        [.. rules.Select(rule => new RuleEffectJson(rule.Rule, rule.Removed))];
}
