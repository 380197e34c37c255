using System.Diagnostics.CodeAnalysis;
using Crux.Machines.Trust;
using Crux.Protos;

namespace Crux.Services.Trust;

/// <summary>Rules as messages.</summary>
internal static class RuleShape
{
    /// <summary>Targets that one process may watch; as many points as it may have.</summary>
    public const int MaxTargets = 1_024;

    /// <summary>Callers that one service names as expected.</summary>
    public const int MaxExpected = 64;

    private const int MaxPathLength = 256;

    /// <summary>What concerns each of these; null where that is more than one answer may be. A rule about everybody is repeated for each, and made once.</summary>
    /// <param name="peers">For services of a horde, that horde's peers.</param>
    public static List<TargetRules>? ToProto(RuleSet set, IEnumerable<(string Group, InstanceName Instance)> targets, IEnumerable<PeerAccess>? peers = null)
    {
        var made = new Dictionary<TrustRule, Rule>(ReferenceEqualityComparer.Instance);
        var (all, bytes) = (new List<TargetRules>(), 0L);
        foreach (var (group, instance) in targets)
        {
            var (mode, rules) = HordeRules.About(set, new(group, instance.ToString()), peers);
            var one = new TargetRules { Mode = (RuleMode)mode };
            one.Rules.AddRange(rules.Select(rule => made.GetValueOrDefault(rule) ?? (made[rule] = ToProto(rule))));
            if ((bytes += one.CalculateSize()) > LocalHosting.MaxAnswerBytes)
                return null;
            all.Add(one);
        }
        return all;
    }

    public static Rule ToProto(TrustRule rule) =>
        new() { Effect = (RuleEffect)rule.Effect, From = ToProto(rule.From), To = ToProto(rule.To), Methods = { rule.Methods } };

    public static RuleParty ToProto(TrustParty party) => new() { Group = party.Group, Name = party.Name };

    public static Protos.KeyBan ToProto(Machines.Trust.KeyBan ban) =>
        new() { NodeId = EntryShape.ToProto(ban.Node), Service = ban.Service, To = ban.To, Since = ban.Since, ForGood = ban.IsForGood };

    public static CallKind ToProto(SeenCalls seen) => new()
    {
        Caller = ToProto(seen.Caller),
        Target = ToProto(seen.Target),
        Path = seen.Path,
        Denied = seen.Denied,
        Passed = seen.Passed,
        Count = seen.Count,
        FirstUnixMs = seen.FirstUnixMs,
        LastUnixMs = seen.LastUnixMs,
    };

    /// <summary>Reads what a process reports; false where it makes no sense, or would look like something else on a terminal.</summary>
    public static bool TryRead(CallKind call, out TrustParty caller, out TrustParty target)
    {
        caller = target = default;
        return TryRead(call.Caller, out caller) && TryRead(call.Target, out target);
    }

    /// <summary>A call's path, fit to be kept and shown. Its caller chose it: to refuse the report for it would hide the other calls in there.</summary>
    public static string PathOf(CallKind call) => string.Concat(call.Path.Take(MaxPathLength).Select(letter => char.IsAscii(letter) && !char.IsControl(letter) ? letter : '?'));

    /// <summary>Reads a target; an empty group is the flock's own.</summary>
    public static bool TryRead(ServedTarget target, string ownGroup, [NotNullWhen(true)] out InstanceName? instance, out string group, [NotNullWhen(false)] out string? problem)
    {
        group = target.Group.Length == 0 ? ownGroup : target.Group;
        if (!InstanceName.TryParse(target.Instance, out instance, out problem))
            return false;
        problem = !NameRules.Holds(group) ? $"'{group}' is not a group: it needs {NameRules.InWords}."
            : target.Expects.Count > MaxExpected ? $"A service names at most {MaxExpected} callers that it expects."
            : target.Expects.Any(caller => !TrustParty.TryParse(caller, ownGroup, out _, out _)) ? "An expected caller is written as 'web' or 'GROUP/web'."
            : null;
        return problem is null;
    }

    private static bool TryRead(RuleParty? party, out TrustParty read)
    {
        read = party is null ? default : new(party.Group, party.Name);
        return party is not null && NameRules.Holds(party.Group) && NameRules.Holds(party.Name);
    }
}
