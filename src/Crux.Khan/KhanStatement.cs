using Crux.Khan.Syntax;

namespace Crux.Khan;

/// <summary>The text of one statement of a list, whatever its kind, with the comments and empty lines before it.</summary>
/// <param name="Tokens">Without comments and line ends. Only the end of a list, after its last statement, has none.</param>
public sealed record KhanStatement(string Text, IReadOnlyList<Token> Tokens)
{
    /// <summary>Its first two words, as in <c>volume data</c> or <c>ingress on</c>.</summary>
    public string Head => string.Join(' ', Tokens.Take(2).Select(token => token.Text));

    /// <summary>The statements of a list that has no errors. Together they are its text, with a line end after the last line.</summary>
    public static List<KhanStatement> Split(string text)
    {
        var normalized = KhanText.Normalize(text).TrimEnd('\n');
        var lines = normalized.Split('\n');
        var code = Lexer
            .Split(normalized)
            .Where(token => token.Kind is not (TokenKind.Comment or TokenKind.LineEnd or TokenKind.End))
            .ToList();
        List<KhanStatement> statements = [];
        var (firstToken, firstLine, depth) = (0, 0, 0);
        foreach (var (index, token) in code.Index())
        {
            depth += token.Is("{") ? 1 : 0;
            depth -= token.Is("}") ? 1 : 0;
            var next = code.ElementAtOrDefault(index + 1);
            // A block may open on the line after its statement.
            if (depth > 0 || next?.Line == token.Line || next?.Is("{") == true)
                continue;
            statements.Add(new(Join(lines[firstLine..token.Line]), code[firstToken..(index + 1)]));
            firstToken = index + 1;
            firstLine = token.Line;
        }
        if (firstLine < lines.Length)
            statements.Add(new(Join(lines[firstLine..]), []));
        return statements;

        static string Join(string[] some) => string.Join('\n', some) + '\n';
    }

    /// <summary>Whether a word of it is this name.</summary>
    public bool Mentions(string name) => Tokens.Any(token => token.Kind == TokenKind.Word && token.Text == name);

    /// <summary>The statement with other paths after <c>from</c>.</summary>
    /// <param name="sources">The new paths by the old ones.</param>
    public KhanStatement WithSources(IReadOnlyDictionary<string, string> sources)
    {
        var quoted = sources.ToDictionary(it => KhanText.Quote(it.Key), it => KhanText.Quote(it.Value));
        var lines = Text.Split('\n');
        var tokens = Lexer.Split(Text);
        // From the end, so that the columns of the others stay true.
        foreach (var (before, token) in tokens.Zip(tokens.Skip(1)).Reverse())
        {
            if (before.Is("from") && quoted.TryGetValue(token.Text, out var other))
                lines[token.Line - 1] = lines[token.Line - 1]
                    .Remove(token.Column - 1, token.Text.Length)
                    .Insert(token.Column - 1, other);
        }
        return this with { Text = string.Join('\n', lines) };
    }
}
