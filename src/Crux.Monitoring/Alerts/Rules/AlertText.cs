namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Puts a message into words for people.</summary>
public static class AlertText
{
    /// <summary>Further lines of each part are only counted.</summary>
    private const int MaxLines = 10;

    private const int MaxTitleLength = 150;

    public static string TitleOf(AlertMessage message, string flock)
    {
        var lines = Summarize((message.Raised.Count > 0 ? message.Raised : message.Ended).Select(it => it.Problem));
        var over = message.Raised.Count > 0 ? "" : "Over: ";
        var more = lines.Count > 1 ? $" (and {lines.Count - 1} more)" : "";
        return $"[{flock}] {over}{Cut(lines[0].Text.Split(": ")[0].TrimEnd('.'), MaxTitleLength)}{more}";
    }

    public static string BodyOf(AlertMessage message)
    {
        var raised = Summarize(message.Raised.Select(it => it.Problem)).ConvertAll(LineOf);
        var ended = Summarize(message.Ended.Select(it => it.Problem)).ConvertAll(it => $"Over: {it.Text}");
        List<string> lines = [.. raised.Take(MaxLines)];
        if (raised.Count > MaxLines)
            lines.Add($"And {raised.Count - MaxLines} more. See 'crux check'.");
        lines.AddRange(ended.Take(MaxLines));
        if (ended.Count > MaxLines)
            lines.Add($"And {ended.Count - MaxLines} more are over.");
        if (ended.Count > 0)
        {
            var began = DateTimeOffset.FromUnixTimeMilliseconds(message.Ended.Min(it => it.SinceUnixMs));
            var end = DateTimeOffset.FromUnixTimeMilliseconds(message.Ended.Max(it => it.EndedUnixMs));
            var rest =
                message.Open.Count > 0 ? "Other alerts are still open. See 'crux alert ls'." : "No alert is open.";
            var subject = ended.Count > 1 ? "Together, they" : "That";
            lines.Add($"{subject} lasted from {began:yyyy-MM-dd HH:mm:ss} to {end:HH:mm:ss} UTC. {rest}");
        }
        return string.Join('\n', lines);
    }

    public static string LineOf(Problem problem) => $"{problem.Text} {problem.Advice}".TrimEnd();

    /// <summary>Causes first, and then what is critical. Several lost nodes become one problem.</summary>
    public static List<Problem> Summarize(IEnumerable<Problem> problems)
    {
        var byKind = problems.ToLookup(it => it.Kind == AlertKinds.NodeLost);
        var nodes = byKind[true].ToList();
        return
        [
            .. nodes.Count > 1 ? [Join(nodes)] : nodes,
            .. byKind[false].OrderBy(it => (it.Kind != AlertKinds.NoLeader, !it.Critical)),
        ];
    }

    /// <summary>At most so many characters, and no half of one.</summary>
    public static string Cut(string text, int maxLength)
    {
        if (text.Length <= maxLength)
            return text;
        var kept = char.IsHighSurrogate(text[maxLength - 2]) ? maxLength - 2 : maxLength - 1;
        return $"{text[..kept]}…";
    }

    private static Problem Join(List<Problem> nodes) =>
        new(nodes[0])
        {
            Key = AlertKinds.KeyOf(AlertKinds.NodeLost, ""),
            Subject = "",
            Text = $"{nodes.Count} nodes are lost: {Problems.Names(nodes.ConvertAll(it => it.Subject))}.",
            Advice = $"See 'crux hold' for all of them, and 'crux doctor {nodes[0].Subject}'.",
        };
}
