namespace Crux.Monitoring.Alerts.Rules;

/// <summary>The kinds of problems, and how long each must last. Most are the codes of <c>crux doctor</c>.</summary>
public static class AlertKinds
{
    public const string NodeLost = "node-lost",
        NodeWarning = "node-warning",
        NoLeader = "no-leader",
        NoMajority = "info-no-majority",
        ServiceShort = "service-short",
        Test = "test";

    /// <summary>A drained node that is there. It is no problem, and only excuses others. It has the key of <see cref="NodeLost"/>.</summary>
    public const string NodeDrained = "node-drained";

    /// <summary>The grace of what should end by itself. A server with much memory takes minutes to reboot.</summary>
    public static readonly TimeSpan ChangeGrace = TimeSpan.FromMinutes(10);

    /// <summary>It covers a restart of a process or a daemon, and an election.</summary>
    public static readonly TimeSpan ShortGrace = TimeSpan.FromSeconds(10);

    /// <summary>A filter names a whole kind, or one of these, with which the kinds begin.</summary>
    public static IReadOnlyList<string> Groups { get; } =
    [
        "backup",
        "certificate",
        "copy",
        "disk",
        "envoy",
        "file",
        "info",
        "ingress",
        "job",
        "kernel",
        "list",
        "manifest",
        "no",
        "node",
        "proctor",
        "service",
        "update",
        "volume",
    ];

    public static string KeyOf(string kind, string subject) => $"{kind}/{subject}";

    public static TimeSpan GraceOf(Problem problem) =>
        problem switch
        {
            { Critical: true } => ShortGrace,
            {
                Kind: NodeLost
                    or "job-failed"
                    or "job-waits"
                    or "update-reverted"
                    or "update-halted"
                    or "copy-lost"
                    or "proctor-hold"
            } => ShortGrace,
            // A node's systems warn briefly of much that they mend by themselves.
            { Kind: NodeWarning or "file-few-copies" or "files-unchecked" } => TimeSpan.FromMinutes(5),
            _ => TimeSpan.FromMinutes(1),
        };

    /// <summary>Why a filter can't have this word; null if it can.</summary>
    public static string? FindProblem(string word) =>
        word.Length <= 40 && Groups.Any(group => IsIn(word, group))
            ? null
            : $"'{word}' is no kind of problem. Write one such as service-short, or a group: {string.Join(", ", Groups.Except(["no"]))}.";

    public static bool Matches(AlertFilter? filter, Problem problem) =>
        filter is null
        || (
            (filter.Horde.Length == 0 || HordeNames.HordeOf(problem.Service) == filter.Horde)
            && (filter.Lists.Count == 0 || filter.Lists.Contains(problem.List))
            && (filter.Kinds.Count == 0 || filter.Kinds.Any(word => IsIn(problem.Kind, word)))
        );

    private static bool IsIn(string kind, string group) => $"{kind}-".StartsWith($"{group}-", StringComparison.Ordinal);
}
