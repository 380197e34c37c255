using System.Text.RegularExpressions;

namespace Crux.Cli.Startup;

/// <summary>Groups the commands in <c>crux --help</c> by task.</summary>
internal static partial class CommandGroups
{
    // One command, with the continuation lines of its wrapped description.
    [GeneratedRegex(@"^  (?<name>\S+).*(\n   .*)*", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Entry { get; }

    /// <summary>Replaces the last two sections of the standard help, options and commands, with one section per group and then the options.</summary>
    public static string Regroup(string help)
    {
        var sections = help.ReplaceLineEndings("\n")
            .Split("\n\n", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var entries = Entry
            .Matches(sections[^1])
            .ToDictionary(match => match.Groups["name"].Value, match => match.Value);
        var groups = CommandTable.Groups.Select(group =>
            $"{group.Title}:\n{string.Join('\n', group.Verbs.Select(verb => entries[verb.Name]))}"
        );
        return string.Join("\n\n", [.. sections[..^2], .. groups, sections[^2]]) + "\n\n";
    }
}
