using Crux.Machines.Trust;

namespace Crux.Operations.Trust;

/// <summary>Where a question to <c>crux trust why</c> says less than a call does, and the call may fare otherwise than the answer.</summary>
internal static class WhyHints
{
    /// <summary>A method as the rules of this caller and service know it: a call has its full name, and those rules may go by that.</summary>
    /// <exception cref="Failure">It may be one of several.</exception>
    public static string InFull(RuleSet set, TrustParty caller, TrustParty target, string method)
    {
        if (method.Contains('/', StringComparison.Ordinal))
            return method;
        var meant = RuleQuestion.AboutSome(set, caller, target).SelectMany(rule => rule.Methods).Where(named => named.EndsWith($"/{method}", StringComparison.Ordinal)).Distinct().ToList();
        return meant.Count <= 1 ? meant.FirstOrDefault(method) : throw new Failure(ExitCode.Usage, $"That name matches several methods in the rules. Name one: {string.Join(", ", meant)}.");
    }

    /// <summary>What to say beside the answer.</summary>
    public static IEnumerable<string> Of(RuleSheet sheet, TrustParty caller, TrustParty target, string path)
    {
        if (sheet.Reply.Missing)
            yield return "Newer rules have not reached this node yet; this answer uses the older ones.";
        if (path.StartsWith("/-/", StringComparison.Ordinal) && path != "/-/-"
            && RuleQuestion.AboutSome(sheet.Set, caller, target).SelectMany(rule => rule.Methods).FirstOrDefault(named => named.EndsWith('*')) is { } whole)
            yield return $"A rule covers {whole}. If the method is one of those, ask for {whole[..^1]}{path[3..]}.";
        var own = sheet.Set.Rules.Where(rule => rule.From.Covers(caller.Group, caller.Name, TrustParty.ApiOf(caller.Name))).Select(rule => rule.To).Concat(sheet.Set.Modes.Select(mode => mode.Key));
        foreach (var instance in own.Where(to => to.Group == target.Group && TrustParty.ApiOf(to.Name) == target.Name).Distinct())
            yield return $"{instance} has rules or a mode of its own: ask for it by that name.";
    }
}
