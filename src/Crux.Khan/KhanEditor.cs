using Crux.Khan.Model;
using Crux.Khan.Syntax;

namespace Crux.Khan;

/// <summary>Changes one statement of a valid list, and keeps all other text as it is.</summary>
public static class KhanEditor
{
    /// <summary>Gives a service a fixed count, in place of its count, <c>min</c>, <c>max</c> and <c>scale</c> lines.</summary>
    /// <param name="service">From <paramref name="text"/>. It has neither <c>on</c> nor <c>beside</c>.</param>
    public static string SetCount(string text, Service service, int count)
    {
        var lines = KhanText.Normalize(text).Split('\n');
        if (service.Program.Load.Scales)
            RemoveScaleLines(lines, service);
        var line = lines[service.Line - 1];
        var tokens = Lexer
            .Split(line)
            .SkipWhile(token => token.Column < service.Column)
            .TakeWhile(token => token.Kind is not (TokenKind.Comment or TokenKind.End) && !token.Is("{"))
            .ToList();
        var name = (service.Instance?.ToString() ?? service.Name).Length + service.Column - 1;
        // From the right, so that the columns of the others stay true.
        foreach (var (first, last) in FindCountClauses(tokens).Reverse())
            line = line[..EndOf(tokens[first - 1])] + line[EndOf(tokens[last])..];
        lines[service.Line - 1] = line.Insert(name, $" x{count}");
        return string.Join('\n', lines);
    }

    /// <summary>The same for a statement apart from its list.</summary>
    public static Service WithCount(Service service, int count)
    {
        // Its own line and name are those of its list and its horde.
        var words = service.Lines[0].Split(' ');
        var alone = service with { Name = words[1], Instance = null, Line = 1, Column = words[0].Length + 2 };
        var lines = SetCount(string.Join('\n', service.Lines), alone, count).Split('\n');
        return service with
        {
            Count = new Count.Number(count),
            Min = 0,
            Max = KhanList.MaxCount,
            Lines = [.. lines.Where(line => line.Length > 0)],
            Program = service.Program with { Load = service.Program.Load with { CpuPercent = 0, Requests = 0 } },
        };
    }

    /// <summary>Puts another statement in the place of a service's, with its block.</summary>
    /// <param name="service">From <paramref name="text"/>.</param>
    public static string Replace(string text, Service service, Service other)
    {
        var normal = KhanText.Normalize(text);
        var tokens = Lexer.Split(normal).SkipWhile(token => token.Line < service.Line).ToList();
        var open = tokens.FindIndex(token => token.Line == service.Line && token.Is("{"));
        var lastLine = open < 0 ? service.Line : tokens[ClosingOf(tokens, open, "{", "}")].Line;
        var lines = normal.Split('\n');
        return string.Join('\n', [.. lines[..(service.Line - 1)], .. other.Lines, .. lines[lastLine..]]);
    }

    /// <summary>Replaces the version that a statement names.</summary>
    /// <param name="service">From <paramref name="text"/>, with an instance.</param>
    public static string SetInstance(string text, Service service, InstanceName instance)
    {
        var lines = KhanText.Normalize(text).Split('\n');
        var (line, start) = (lines[service.Line - 1], service.Column - 1);
        lines[service.Line - 1] = line[..start] + instance + line[(start + service.Instance!.ToString().Length)..];
        return string.Join('\n', lines);
    }

    // It leaves the lines empty, because a brace or a comment may share one.
    private static void RemoveScaleLines(string[] lines, Service service)
    {
        var tokens = Lexer
            .Split(string.Join('\n', lines))
            .SkipWhile(token => (token.Line, token.Column).CompareTo((service.Line, service.Column)) < 0)
            .SkipWhile(token => !token.Is("{"))
            .ToList();
        for (var at = 0; at < ClosingOf(tokens, 0, "{", "}"); at++)
        {
            var startsSetting = at > 0 && (tokens[at - 1].Kind == TokenKind.LineEnd || tokens[at - 1].Is("{"));
            if (!startsSetting || !tokens[at].Is("scale"))
                continue;
            var (first, line) = (tokens[at], lines[tokens[at].Line - 1]);
            var last = tokens.Skip(at).TakeWhile(it => it.Kind != TokenKind.LineEnd && !it.Is("}")).Last();
            lines[first.Line - 1] = (line[..(first.Column - 1)] + line[EndOf(last)..]).TrimEnd();
        }
    }

    private static int EndOf(Token token) => token.Column - 1 + token.Text.Length;

    // The first token is the service's name.
    private static IEnumerable<(int First, int Last)> FindCountClauses(List<Token> tokens)
    {
        for (var at = 1; at < tokens.Count; at++)
        {
            var (first, word) = (at, tokens[at]);
            if (word.Is("("))
            {
                at = ClosingOf(tokens, at);
            }
            else if (StartsClause(tokens[at - 1]) && (word.Is("min") || word.Is("max")))
            {
                yield return (first, ++at);
            }
            else if (StartsClause(tokens[at - 1]) && StatementParser.IsCount(word))
            {
                if (word.Text.Length == 1)
                    at = tokens[at + 1].Is("(") ? ClosingOf(tokens, at + 1) : at + 1;
                if (at + 1 < tokens.Count && tokens[at + 1].Is("%"))
                    at++;
                yield return (first, at);
            }
        }
    }

    // After these comes a name, which may look like a count: 'after x1', 'apart x'.
    private static bool StartsClause(Token before) =>
        before.Kind == TokenKind.Symbol
            ? before.Is(")") || before.Is("%") || before.Is("]")
            : !((string[])["where", "apart", "from", "prefer", "near", "after", "of", "and", "or", "not", "in"]).Any(
                before.Is
            );

    private static int ClosingOf(List<Token> tokens, int open, string opening = "(", string closing = ")")
    {
        var (at, depth) = (open, 1);
        while (depth > 0 && at + 1 < tokens.Count)
        {
            at++;
            depth +=
                tokens[at].Is(opening) ? 1
                : tokens[at].Is(closing) ? -1
                : 0;
        }
        return at;
    }
}
