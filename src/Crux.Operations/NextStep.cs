namespace Crux.Operations;

/// <summary>Makes every error end with what to do next. A test demands that of the texts in this program; the others come from nodes and libraries.</summary>
public static class NextStep
{
    /// <summary>The verbs with which advice begins.</summary>
    private static readonly string[] Verbs =
    [
        "accept",
        "add",
        "allow",
        "apply",
        "approve",
        "ask",
        "change",
        "check",
        "choose",
        "compare",
        "copy",
        "correct",
        "create",
        "delete",
        "encode",
        "end",
        "free",
        "give",
        "install",
        "invite",
        "keep",
        "leave",
        "look",
        "lower",
        "make",
        "move",
        "name",
        "publish",
        "put",
        "raise",
        "remove",
        "rename",
        "repeat",
        "replace",
        "restart",
        "revoke",
        "run",
        "save",
        "seal",
        "see",
        "send",
        "set",
        "shorten",
        "sign",
        "split",
        "start",
        "stop",
        "treat",
        "try",
        "unset",
        "update",
        "upgrade",
        "use",
        "wait",
        "withdraw",
        "write",
    ];

    private static readonly string[] Conjunctions = ["and", "or", "then", "otherwise", "so", "first"];

    /// <summary>Whether the last sentence names a command, or has a clause that begins with advice.</summary>
    public static bool IsIn(string message)
    {
        var sentence = message.TrimEnd().Split(". ")[^1];
        if (
            sentence.Contains("'crux ", StringComparison.Ordinal)
            || sentence.Contains(": crux ", StringComparison.Ordinal)
        )
            return true;
        var words = sentence.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return words
            .Index()
            .Any(word =>
                Verbs.Contains(word.Item.TrimEnd(':', ',')) && (word.Index == 0 || EndsClause(words[word.Index - 1]))
            );
    }

    /// <param name="message">What went wrong.</param>
    /// <param name="exitCode">One of <see cref="ExitCode"/>.</param>
    /// <param name="command">Such as <c>node drain</c>.</param>
    public static string Ensure(string message, int exitCode, string command)
    {
        if (IsIn(message))
            return message;
        var help = $"{$"crux {command}".TrimEnd()} --help";
        var advice = exitCode switch
        {
            ExitCode.Usage => $"See '{help}'.",
            ExitCode.Unreachable => "Check the address or the socket, and run 'crux doctor' on that machine.",
            ExitCode.Timeout or ExitCode.Interrupted =>
                "See 'crux events' for what was done before you repeat the command.",
            _ => $"See 'crux status' for the state of the flock, and '{help}'.",
        };
        var text = message.TrimEnd();
        return $"{text}{(text.Length == 0 || text[^1] is '.' or '?' or '!' ? "" : ".")} {advice}".TrimStart();
    }

    private static bool EndsClause(string word) => word[^1] is ':' or ';' or ',' || Conjunctions.Contains(word);
}
