namespace Crux.Machines.Trust;

/// <summary>Expresses a horde's boundary as ordinary rules, so every version of the library enforces it.</summary>
public static class HordeRules
{
    /// <summary>The mode and the rules of a service. One in a horde is always strict: the operator's mode applies only to callers of the horde itself and of its peers.</summary>
    /// <param name="peers">Null for a service of the flock's own group.</param>
    public static (TrustMode Mode, IEnumerable<TrustRule> Rules) About(
        RuleSet set,
        TrustParty target,
        IEnumerable<PeerAccess>? peers
    )
    {
        var api = TrustParty.ApiOf(target.Name) ?? target.Name;
        if (peers is null)
            return (set.ModeOf(target.Group, target.Name, api), set.About(target.Group, target.Name, api));
        var (rules, mode) = (
            set.About(target.Group, target.Name, api).ToList(),
            set.FindMode(target.Group, target.Name, api)
        );
        foreach (var (group, exports, isForeign) in peers.Append(new(target.Group, [api], IsForeign: false)))
        {
            var isStrict = mode is null
                ? rules.Exists(rule =>
                    rule is { Effect: TrustEffect.Allow, To.IsNamed: true } && rule.From.Group == group
                )
                : mode == TrustMode.Strict;
            if (exports.Contains(api) ? !isStrict : isForeign)
                rules.Add(
                    new(
                        exports.Contains(api) ? TrustEffect.Allow : TrustEffect.Deny,
                        new(group, TrustParty.Any),
                        target with
                        {
                            Name = api,
                        },
                        []
                    )
                );
        }
        return (TrustMode.Strict, rules);
    }

    /// <summary>Whether a confined instance of a horde may connect to a service of the flock's own group, which then judges each call.</summary>
    public static bool MayCallOwnGroup(RuleSet set, TrustParty caller, TrustParty target) =>
        set.About(target.Group, target.Name, TrustParty.ApiOf(target.Name))
            .Any(rule =>
                rule.Effect == TrustEffect.Allow
                && !BuiltInRules.All.Contains(rule)
                && rule.From.Covers(caller.Group, caller.Name, TrustParty.ApiOf(caller.Name))
            );

    /// <summary>What to say if <see cref="MayCallOwnGroup"/> is false.</summary>
    public static string DescribeMissingRule(TrustParty caller, TrustParty target) =>
        $"{caller} needs a rule to call {target.Name}, which is outside its horde. An operator of the flock can run "
        + $"'crux trust allow {caller.Group}/{TrustParty.ApiOf(caller.Name) ?? caller.Name} {TrustParty.ApiOf(target.Name) ?? target.Name}'. "
        + "A service that a rule names refuses all callers without one, so allow its others first.";

    /// <summary>Whether a caller may connect to a service of another flock. This flock does not see the calls, so a rule about some methods counts for all.</summary>
    public static bool MayCallOut(RuleSet set, TrustParty caller, TrustParty target)
    {
        var api = TrustParty.ApiOf(target.Name);
        var rules = set.About(target.Group, target.Name, api)
            .Where(rule =>
                !BuiltInRules.All.Contains(rule)
                && rule.From.Covers(caller.Group, caller.Name, TrustParty.ApiOf(caller.Name))
            )
            .ToList();
        return rules.Count > 0
            ? rules.TrueForAll(rule => rule.Effect == TrustEffect.Allow)
            : set.ModeOf(target.Group, target.Name, api) != TrustMode.Strict;
    }
}
