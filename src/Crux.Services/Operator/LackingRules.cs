using Crux.Services.Trust;

namespace Crux.Services.Operator;

/// <summary>What to say where a node is without the newest rules, or its disk is.</summary>
internal static class LackingRules
{
    public static IEnumerable<Finding> Of(RulesInForce rules)
    {
        if (rules.IsMissing)
        {
            yield return new("rules-missing", true,
                rules.IsBlind ? "The flock has rules, and this node has none: services that start here answer nobody." : "There are newer rules than those that hold here.",
                "It asks other members for them, which takes seconds. If this stays, it reaches none by TCP: 'crux doctor NODE' asks one. If no member has them, the root key may go over them: see 'crux trust'.");
        }
        if (rules.NotKept is { } problem)
        {
            yield return new("not-written", true, $"The rules hold here, and are not on this node's disk: {problem}",
                "Make room on that disk ('df'), or mend what is named; it is tried again every few seconds. After a restart this node would have to fetch them.");
        }
    }
}
