using System.Text.RegularExpressions;

namespace Crux.Cli;

/// <summary>Groups the commands in <c>crux --help</c> by task.</summary>
internal static partial class CommandGroups
{
    /// <summary>The heading of commands that no group names.</summary>
    private const string Other = "Other commands";

    private static readonly (string Title, string[] Commands)[] Groups =
    [
        ("Run programs", ["run", "begat", "publish", "import", "plan", "apply", "update", "delete", "restart", "rebalance", "hold", "job", "khan"]),
        ("Inspect programs", ["ps", "logs", "jobs", "exec", "connect", "ingress", "why", "whatif", "lists", "muster", "services", "lookup", "health"]),
        ("Set up and secure a flock", ["secret", "flock", "node", "operator", "horde", "trust", "key", "audit"]),
        ("Inspect and troubleshoot a flock", ["status", "doctor", "members", "leader", "boot", "watch", "log"]),
        ("Monitor", ["dashboard", "top", "events", "calls", "bundle"]),
        ("Store data", ["manifest", "volume", "backup", "info", "files", "s3"]),
        ("Tools", ["sim", "completion"]),
    ];

    // One command, with the continuation lines of its wrapped description.
    [GeneratedRegex(@"^  (?<name>\S+).*(\n   .*)*", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Entry { get; }

    /// <summary>Replaces the last two sections of the standard help, options and commands, with one section per group and then the options.</summary>
    public static string Regroup(string help)
    {
        var sections = help.ReplaceLineEndings("\n").Split("\n\n", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var entries = Entry.Matches(sections[^1]).ToDictionary(match => match.Groups["name"].Value, match => match.Value);
        var groups = Groups.Append((Title: Other, Commands: [.. entries.Keys.Except(Groups.SelectMany(group => group.Commands))]))
            .Where(group => group.Commands.Length > 0)
            .Select(group => $"{group.Title}:\n{string.Join('\n', group.Commands.Select(name => entries[name]))}");
        return string.Join("\n\n", [.. sections[..^2], .. groups, sections[^2]]) + "\n\n";
    }
}
