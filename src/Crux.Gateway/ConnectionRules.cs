using Crux.Machines.Trust;

namespace Crux.Gateway;

/// <summary>Holds one TCP connection against the trust rules. It does no IO.</summary>
public static class ConnectionRules
{
    /// <summary>The method that a connection counts as.</summary>
    public const string Method = "/tcp/Connect";

    /// <summary>Whether another node may vouch for a caller of this name.</summary>
    public static bool IsCallerName(string name) =>
        NameRules.Holds(name) && !name.StartsWith(RuleSet.ReservedPrefix, StringComparison.Ordinal);

    /// <param name="group">The name of the flock's own group.</param>
    public static TrustParty PartyOf(string fullName, string group) =>
        new(HordeNames.HordeOf(fullName) is { Length: > 0 } horde ? horde : group, HordeNames.LocalOf(fullName));

    /// <summary>The verdict on a connection to a plain program of this node.</summary>
    /// <param name="from">The node that vouches for the caller.</param>
    /// <param name="isConfined">As in the caller's spec.</param>
    public static SeenConnections Judge(
        GatewayFacts facts,
        string from,
        string callerName,
        string targetName,
        bool isConfined
    )
    {
        var group = facts.State.Group;
        var (caller, target, rules) = (
            PartyOf(callerName, group),
            PartyOf(targetName, group),
            facts.Rules ?? RuleSet.Empty
        );
        var (mode, about) = HordeRules.About(rules, target, target.Group == group ? null : facts.PeersOf(target.Group));
        var verdict = new RuleTable(mode, about).For(caller.Group, caller.Name).JudgePage(Method);
        var problem =
            facts.Rules is null ? "Its node has not received the trust rules yet."
            : rules.Bans.Any(IsAgainstEither)
                ? $"An operator has revoked {NameOf(caller)} or {NameOf(target)} on its node. See 'crux trust rules'."
            : isConfined && FindMissingRule(facts, callerName, targetName) is { } missing ? missing
            : verdict.IsPermitted ? ""
            : $"The trust rules don't let {NameOf(caller)} connect to {NameOf(target)}. "
                + $"See 'crux trust why {NameOf(caller)} {NameOf(target)} {Method[1..]}'.";
        var isDenied = verdict.Ground == TrustGround.Denied;
        return new()
        {
            Caller = callerName,
            Target = targetName,
            News = verdict.IsNews,
            Denied = isDenied,
            Problem = problem,
        };

        string NameOf(TrustParty party) => party.Group == group ? party.Name : party.ToString();

        bool IsAgainstEither(KeyBan ban)
        {
            var coversTarget = ban.To.Length == 0 || ban.To == target.Name || ban.To == TrustParty.ApiOf(target.Name);
            var isAgainstCaller = ban.Service == caller.Name && coversTarget && ban.Node.ToString() == from;
            var isAgainstTarget =
                ban.Service == target.Name && ban.To.Length == 0 && ban.Node.ToString() == facts.State.Node;
            return ban.IsForGood && (isAgainstCaller || isAgainstTarget);
        }
    }

    /// <summary>Why a confined caller must not connect; null if it may, or if the target's horde decides.</summary>
    public static string? FindMissingRule(GatewayFacts facts, string callerName, string targetName)
    {
        var group = facts.State.Group;
        var caller = PartyOf(callerName, group);
        var target = PartyOf(targetName, group);
        var leavesHorde = caller.Group != group && target.Group == group;
        return leavesHorde && !HordeRules.MayCallOwnGroup(facts.Rules ?? RuleSet.Empty, caller, target)
            ? HordeRules.DescribeMissingRule(caller, target)
            : null;
    }

    /// <summary>Whether an operator has revoked the key that a service with its own TLS has shown.</summary>
    public static bool IsRevoked(GatewayFacts facts, string node, Protos.IdentityStatement statement) =>
        (facts.Rules?.Bans ?? []).Any(ban =>
            ban.To.Length == 0
            && statement.Also.Prepend(statement.Service).Contains(ban.Service)
            && ban.Node.ToString() == node
            && (ban.IsForGood || statement.Acknowledged < ban.Since)
        );
}
