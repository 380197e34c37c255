using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Translates a service's <c>x-crux</c>: settings and clauses of khan, one for each item.</summary>
/// <param name="leftOut">The services that are skipped, or whose profiles are off.</param>
internal sealed class KhanExtension(
    IReadOnlyDictionary<string, Statement> statements,
    IReadOnlyDictionary<string, Node> leftOut,
    OuterValues outer
)
{
    private const string ApartExample =
        "a list in which 'apart from' and its services are one item, such as \"apart from etcd2, etcd3\"";

    private static readonly string[] Clauses = ["where", "apart", "prefer", "near", "after", "min", "max"];

    /// <summary>A line with one of these is added to the generated ones. Any other replaces its namesake.</summary>
    private static readonly string[] Repeatable =
    [
        "port",
        "env",
        "volume",
        "file",
        "files",
        "uses",
        "join",
        "host",
        "route",
        "scale",
        "reserve",
        .. ContainerParser.Repeatable,
    ];

    public void Translate(Statement statement)
    {
        foreach (
            var item in statement.Service.TakeAll("x-crux") is { } value ? LongForms.ListOf(value).AsList("x-crux") : []
        )
            statement.Try(() => Line(statement, item));
    }

    /// <summary>A brace or a second line could end a block, and begin another statement.</summary>
    public static bool IsOneLine(string line) =>
        !line.Any(char.IsControl)
        && !Lexer
            .Split(line)
            .Exists(token => token.Is("{") || token.Is("}") || token.Kind is TokenKind.Comment or TokenKind.OpenString);

    // One pair of braces, which opens on the first line and ends the item. So it can't end the service's block either.
    private static bool IsOneBlock(List<Token> tokens)
    {
        var code = tokens.FindAll(token => token.Kind is not (TokenKind.Comment or TokenKind.LineEnd or TokenKind.End));
        return code.FindAll(token => token.Is("{") || token.Is("}")) is [{ Text: "{", Line: 1 }, { Text: "}" } close]
            && ReferenceEquals(close, code[^1])
            && !code.Exists(token => token.Kind == TokenKind.OpenString);
    }

    private void Line(Statement statement, Node item)
    {
        var line = outer.Hide(statement, item).Trim();
        statement.Revise(item.Text!.Trim(), line, "its values from .env become secrets");
        var tokens = Lexer.Split(line);
        var first = tokens[0];
        var isClause = Clauses.Any(first.Is);
        if (first.Is("copies"))
            throw new ComposeException(
                item.Place,
                "copies",
                "'copies' belongs to volumes. Move the item to the 'x-crux' of a volume, or for all volumes to that at the top of the file."
            );
        if (first.Is("route") && IsOneBlock(tokens))
        {
            var lines = line.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            if (lines.Any(it => it.Any(c => char.IsControl(c) && c != '\t')))
                throw item.Wrong("x-crux", "text without control characters");
            statement.AddBlock(item, lines.Select(WithApi));
            return;
        }
        if (!IsOneLine(line) || !(isClause || BlockParser.Settings.Any(first.Is)))
            throw item.Wrong(
                "x-crux",
                "a list with one khan setting or clause in each item, such as 'apart node' or 'disk 10GiB'"
            );
        if (
            line.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries) is [_, _, var names]
            && first.Is("apart")
            && tokens[1].Is("from")
        )
        {
            ApartFrom(statement, item, names.Split(',', StringSplitOptions.TrimEntries));
            return;
        }
        // Its names would not be translated.
        if (isClause && tokens.Zip(tokens.Skip(1)).Any(pair => pair.First.Is("apart") && pair.Second.Is("from")))
            throw item.Wrong("x-crux", ApartExample);
        if (isClause)
        {
            (first.Is("after") ? statement : statement.Main ?? statement).Clauses.Add(line);
            return;
        }
        if (!Repeatable.Any(first.Is) && !tokens[1].Is("unhealthy"))
            statement.Lines.RemoveAll(other =>
                first.Is(other.Code.Split(' ')[0]) && !other.Code.Contains(" unhealthy ", StringComparison.Ordinal)
            );
        if (first.Is("reserve"))
            statement.Lines.RemoveAll(other =>
                other.Code.Split(' ') is ["reserve", var kind, ..] && tokens[1].Is(kind)
            );
        statement.Add(item, line);
    }

    // In a Compose file, 'ask' names a service as that file does. Any other name is one of another list.
    private string WithApi(string line)
    {
        var tokens = Lexer.Split(line);
        foreach (var (word, name) in tokens.Zip(tokens.Skip(1)))
        {
            if (word.Is("ask") && statements.TryGetValue(name.Text, out var asked))
                return line.Remove(name.Column - 1, name.Text.Length).Insert(name.Column - 1, asked.Api);
        }
        return line;
    }

    // A service that runs beside another has no rules for nodes, so its main service stands for it on both sides.
    private void ApartFrom(Statement statement, Node item, string[] names)
    {
        if (names.Any(name => name.Length == 0 || name.Contains(' ', StringComparison.Ordinal)))
            throw item.Wrong("x-crux", ApartExample);
        var own = statement.Main ?? statement;
        var others = new List<string>();
        foreach (var name in names.Where(name => !leftOut.ContainsKey(name)))
        {
            var other = OrderTranslator.Find(statements, name, item, "apart from");
            var main = other.Main ?? other;
            if (main == own)
                throw new ComposeException(
                    item.Place,
                    "apart from",
                    other == statement
                        ? "It can't run apart from itself. To give each replica a node of its own, write 'apart node'."
                        : $"It shares a volume or a network with '{name}', so it can't run apart from it. Remove one of the two."
                );
            others.Add(main.Api);
        }
        if (others.Count > 0)
            own.Clauses.Add($"apart from {string.Join(", ", others.Distinct())}");
    }
}
