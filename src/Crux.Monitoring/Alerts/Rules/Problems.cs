using System.Text.RegularExpressions;
using Crux.Machines.Registry;
using Crux.Placement.Operations;
using Crux.Scheduling;
using Crux.Services.Operator;

namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Gives each warning of <c>crux status</c> a lasting key and its causes. It decides nothing about what is wrong.</summary>
public static partial class Problems
{
    /// <summary>A longer text is cut.</summary>
    private const int MaxTextLength = 600;

    private const int MaxCauses = 8,
        MaxNamed = 8;

    public static StateRequest Request =>
        new()
        {
            OnlySummary = true,
            IncludeTroubles = true,
            ForAlerts = true,
        };

    /// <summary>A number with its unit, or a date: the parts of a text that change while its problem lasts.</summary>
    [GeneratedRegex(@"(?<=^|[ (])\d[\d.,:%-]*(?=[ )]|$)( \w+)?", RegexOptions.ExplicitCapture)]
    private static partial Regex Amount { get; }

    public static Observation Of(Signs signs)
    {
        var state = signs.State;
        var missing = (state.Missing?.Nodes.Select(it => it.Node) ?? signs.OutOfView).ToHashSet();
        var drained = state.Drains.Select(it => it.Node).ToHashSet();
        var ofProctor = ProctorFindings.OfProctor(state, signs.Leader).FindAll(it => it.IsTrouble);
        // Every node repeats what proctor says of itself.
        var warnings = signs.Warnings.Where(it =>
            !ofProctor.Concat(signs.Findings).Any(known => it.Text.StartsWith(known.What, StringComparison.Ordinal))
        );
        List<Problem> named =
        [
            .. signs.NoLeader is { } shortage ? [OfNoLeader(shortage)] : Array.Empty<Problem>(),
            .. ofProctor.Select(it => Create(it.Code, "", it.What, it.Remedy)),
            .. signs.Findings.Where(it => it.IsTrouble).Select(it => OfFinding(it, signs)),
            .. warnings.GroupBy(it => IdentityOf(it.Text)).Select(OfWarnings),
        ];
        named.ForEach(problem => AddCauses(problem, missing));
        // A drain excuses the absence of a node only if it has emptied it. Nobody has asked to lose a database that had to stay.
        var emptied = drained.Except(state.Troubles.SelectMany(it => it.Nodes)).ToHashSet();
        List<Problem> all =
        [
            .. missing.Order(StringComparer.Ordinal).Select(name => OfNode(name, emptied, signs)),
            .. drained
                .Except(missing)
                .Select(name => new Problem(OfNode(name, drained, signs)) { Kind = AlertKinds.NodeDrained }),
            .. state.Troubles.Where(IsForOperators).Select(OfTrouble),
            .. named,
        ];
        var isComplete =
            signs is { HasFindings: true, NoLeader: null }
            && state is { Unavailable: "", Holding: "" }
            && !named.Exists(it => it.Kind == AlertKinds.NoMajority);
        return new([.. all.DistinctBy(it => it.Key)], isComplete) { IsMember = signs.IsMember };
    }

    /// <summary>The first names, and how many more there are.</summary>
    public static string Names(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Order(StringComparer.Ordinal).Take(MaxNamed))
        + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");

    // These only tell how far an upgrade has come.
    private static bool IsForOperators(Trouble trouble) => trouble.Kind is not ("addresses-wait" or "addresses-ready");

    private static Problem Create(string kind, string subject, string text, string advice) =>
        new()
        {
            Key = AlertKinds.KeyOf(kind, subject),
            Kind = kind,
            Subject = subject,
            Text = Clean(text),
            Advice = Clean(advice),
        };

    // A service's own output can be a part of it.
    private static string Clean(string text) => AlertText.Cut(OneLine.Of(text), MaxTextLength);

    private static string IdentityOf(string text) => Amount.Replace(Clean(text).Split(". ")[0].TrimEnd('.'), "#");

    private static Problem OfNode(string name, HashSet<string> drained, Signs signs)
    {
        var excuse = drained.Contains(name) ? Excuse.Requested : signs.Departures.GetValueOrDefault(name);
        var text = excuse == Excuse.None ? $"{name} is lost." : $"{name} was shut down, and is not back.";
        var advice = $"See 'crux doctor {name}'. If it is gone for good, run 'crux node forget {name}'.";
        return new(Create(AlertKinds.NodeLost, name, text, advice)) { Excuse = excuse };
    }

    private static Problem OfNoLeader(Finding shortage) =>
        new(Create(AlertKinds.NoLeader, "", shortage.What, shortage.Remedy)) { Critical = true };

    private static Problem OfTrouble(Trouble trouble) =>
        new(Create(trouble.Kind, trouble.Subject, trouble.Text, trouble.Advice))
        {
            // One disk is one problem, which gets worse.
            Key = AlertKinds.KeyOf(trouble.Kind is "disk-low" or "disk-full" ? "disk" : trouble.Kind, trouble.Subject),
            Service = trouble.Service,
            List = trouble.List,
            Critical = trouble.Down || trouble.Kind == "disk-full",
            Recovering = trouble.Recovering,
            Excuse = trouble.Changing ? Excuse.Changing : Excuse.None,
            Causes =
            {
                trouble.Nodes.Select(node => AlertKinds.KeyOf(AlertKinds.NodeLost, node)),
                trouble.Prerequisites.Select(service => AlertKinds.KeyOf(AlertKinds.ServiceShort, service)),
            },
        };

    private static Problem OfFinding(Finding finding, Signs signs)
    {
        var problem = Create(finding.Code, "", finding.What, finding.Remedy);
        // The store's findings list its keepers, and stay the same problem when those change.
        if (!finding.Code.StartsWith("info-", StringComparison.Ordinal))
            problem.Key += IdentityOf(finding.What);
        problem.Service = finding.Service;
        problem.List = signs.ListOf(finding.Service);
        problem.Critical = finding.Code is AlertKinds.NoMajority or "file-lost";
        if (finding.Code == "ingress-route")
            problem.Causes.Add(AlertKinds.KeyOf(AlertKinds.ServiceShort, finding.Service));
        return problem;
    }

    private static Problem OfWarnings(IGrouping<string, (string Node, string Text)> same)
    {
        var nodes = same.Select(it => it.Node).Distinct().ToList();
        var text = $"On {Names(nodes)}: {same.First().Text}";
        return new(Create(AlertKinds.NodeWarning, "", text, ""))
        {
            Key = AlertKinds.KeyOf(AlertKinds.NodeWarning, same.Key),
        };
    }

    private static void AddCauses(Problem problem, HashSet<string> missing)
    {
        // These count the nodes that are missing, and may name none.
        var followsAny = problem.Kind is "file-few-copies" or "files-unchecked" or "proctor-hold";
        var words = problem.Text.Split([' ', ',', '(', ')', ':', '\'']).Select(word => word.TrimEnd('.'));
        var nodes = followsAny ? missing.Order(StringComparer.Ordinal) : words.Where(missing.Contains).Distinct();
        problem.Causes.AddRange(nodes.Take(MaxCauses).Select(node => AlertKinds.KeyOf(AlertKinds.NodeLost, node)));
        if (problem.Kind == "proctor-unavailable")
            problem.Causes.Add(AlertKinds.KeyOf(AlertKinds.NoMajority, ""));
        if (problem.Kind.Split('-')[0] is "proctor" or "info" or "files" && problem.Kind != "proctor-hold")
            problem.Causes.Add(AlertKinds.KeyOf(AlertKinds.NoLeader, ""));
    }
}
