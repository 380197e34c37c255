using System.Text.RegularExpressions;

namespace Crux.System.Tests.Manual;

/// <summary>One command that a page shows at a prompt, with the output below it. A file that the page shows is a command that writes it.</summary>
internal sealed partial record PageStep(string Machine, string Command, List<string> Shown)
{
    [GeneratedRegex(
        @"^(?<excuse><!-- Not run: [^\n]+ -->\n)?```(?<language>\w*)\n(?<code>.*?)^```",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Block { get; }

    [GeneratedRegex(@"^(?<machine>\w+)\$ (?<command>.+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Prompt { get; }

    [GeneratedRegex(@"\A# (?<name>\w+\.\w+|Dockerfile)\n", RegexOptions.ExplicitCapture)]
    private static partial Regex FileName { get; }

    // Ids, times, counts and the numbers of nodes differ from run to run.
    [GeneratedRegex(@"sha256:[0-9a-f]+|\b[0-9a-f]{6,}\b|\d+([.,:]\d+)*")]
    private static partial Regex Varying { get; }

    // The one number that never varies.
    [GeneratedRegex(@"^(HTTP/\S+ )?[1-5]\d\d( [A-Z].*)?$", RegexOptions.ExplicitCapture)]
    private static partial Regex HttpStatus { get; }

    [GeneratedRegex(@"^\w*\$ ", RegexOptions.Multiline)]
    private static partial Regex AnyPrompt { get; }

    [GeneratedRegex(@"^ +```(console|sh|bash|shell)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex IndentedCommands { get; }

    [GeneratedRegex(@" +")]
    private static partial Regex Spaces { get; }

    /// <summary>The page shows an error, so the exit code must not be 0.</summary>
    public bool Fails => Shown.Exists(line => line.StartsWith("crux: ", StringComparison.Ordinal));

    /// <summary>It runs until the reader presses Ctrl-C.</summary>
    public bool IsEndless => Shown is [.., "^C"];

    public bool NeedsTerminal => Command.Contains(" -it ", StringComparison.Ordinal);

    private bool IsUnfinished => Shown.Count == 0 && Command[^1] is '\\' or '|';

    /// <summary>It only looks, so a reader who does not yet see what the page shows would repeat it.</summary>
    public bool MayRepeat =>
        Command.Split(' ')
            is ["crux", "ps" or "doctor" or "members" or "status" or "ingress" or "why" or "logs" or "events", ..]
                or ["crux", "lookup" or "check", ..]
                or ["crux", "update", "status", ..]
                or ["crux", "volume", "ls", ..]
                or ["crux", "whatif", "any"]
                or ["cat", "alerts.txt"]
                or ["curl", not "-d", ..];

    /// <param name="machine">Where a file is written that comes before all commands. The default is the first machine.</param>
    public static List<PageStep> Read(string page, string? machine = null)
    {
        var steps = new List<PageStep>();
        foreach (Match block in Block.Matches(page))
        {
            var code = block.Groups["code"].Value;
            if (block.Groups["excuse"].Success)
                continue;
            if (FileName.Match(code) is { Success: true } file)
                steps.Add(
                    new(
                        steps.LastOrDefault()?.Machine ?? machine ?? Reader.Machines[0],
                        $"cat >{file.Groups["name"]} <<'END-OF-FILE'\n{code}END-OF-FILE",
                        []
                    )
                );
            if (block.Groups["language"].Value != "console")
                continue;
            foreach (var line in code.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                if (Prompt.Match(line) is { Success: true } prompt)
                    steps.Add(new(prompt.Groups["machine"].Value, prompt.Groups["command"].Value, []));
                else if (steps[^1].IsUnfinished)
                    steps[^1] = steps[^1] with { Command = $"{steps[^1].Command}\n{line}" };
                else
                    steps[^1].Shown.Add(line);
            }
        }
        return steps;
    }

    /// <summary>The blocks with commands that no test types, unless a comment above one says why.</summary>
    /// <param name="isFollowed">Whether a test types what <see cref="Read"/> finds in the page.</param>
    public static IEnumerable<string> Untested(string page, bool isFollowed)
    {
        foreach (Match block in Block.Matches(page))
        {
            var language = block.Groups["language"].Value;
            var code = block.Groups["code"].Value;
            var hasCommands = language is "console" or "sh" or "bash" or "shell" || AnyPrompt.IsMatch(code);
            var isRead = language == "console" ? IsTypeable(code) : FileName.IsMatch(code);
            if (hasCommands && !(isFollowed && isRead) && !block.Groups["excuse"].Success)
                yield return block.Value;
        }
        foreach (Match fence in IndentedCommands.Matches(page))
            yield return fence.Value;

        // A prompt without a machine would be taken for output.
        static bool IsTypeable(string code) =>
            Prompt.IsMatch(code) && AnyPrompt.Matches(code).All(prompt => prompt.Value != "$ ");
    }

    /// <summary>The first line of the page that the output lacks. Each line of the output serves one of the page, and "…" stands for any text.</summary>
    public string? MissingIn(string output)
    {
        var lines = output.Split('\n').Select(Plain).ToList();
        foreach (var shown in Shown.Where(line => line is not ("…" or "^C")))
        {
            var pattern = $"^{Regex.Escape(Plain(shown)).Replace("…", ".*", StringComparison.Ordinal)}$";
            var index = lines.FindIndex(line => Regex.IsMatch(line, pattern));
            if (index < 0)
                return shown;
            lines.RemoveAt(index);
        }
        return null;
    }

    private static string Plain(string line) =>
        HttpStatus.IsMatch(line.Trim()) ? line.Trim() : Spaces.Replace(Varying.Replace(line.Trim(), "0"), " ");
}
