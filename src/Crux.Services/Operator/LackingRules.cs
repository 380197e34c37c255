using Crux.Services.Trust;

namespace Crux.Services.Operator;

/// <summary>What to say where a node is without the newest rules, or its disk is.</summary>
internal static class LackingRules
{
    public static IEnumerable<Finding> Of(RulesInForce rules)
    {
        if (rules is { IsArriving: true, IsMissing: false })
        {
            yield return new("rules-missing", true, "This node has just joined, and its services take no calls until it knows the flock's rules.",
                "That takes seconds. If this persists, it has no keys or the flock has no leader: see 'crux key show' and 'crux leader'.");
        }

        if (rules.IsMissing)
        {
            yield return new("rules-missing", true,
                rules.IsBlind ? "The flock has rules, but this node has none: services that start here refuse all calls." : "The flock has newer rules than this node.",
                "It asks other members for them, which takes seconds. If this persists, it can't reach any member by TCP: probe one with 'crux doctor NODE'. If no member has them, the root key can replace them: see 'crux trust'.");
        }
        if (rules.NotKept is { } problem)
        {
            yield return new("not-written", true, $"The rules are in effect here, but are not saved on this node's disk: {problem}",
                "Free space on that disk ('df'), or fix the reported error; the node retries every few seconds. After a restart this node would have to fetch them.");
        }
    }
}
