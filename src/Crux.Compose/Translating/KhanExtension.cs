using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Translates a service's <c>x-crux</c>: settings and clauses of khan, one for each item.</summary>
internal static class KhanExtension
{
    private static readonly string[] Clauses = ["where", "apart", "prefer", "near", "after"];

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
        .. ContainerParser.Repeatable,
    ];

    public static void Translate(Statement statement)
    {
        foreach (
            var item in statement.Service.TakeAll("x-crux") is { } value ? LongForms.ListOf(value).AsList("x-crux") : []
        )
            statement.Try(() => Line(statement, item));
    }

    private static void Line(Statement statement, Node item)
    {
        var line = item.AsPlain("x-crux").Trim();
        var tokens = Lexer.Split(line);
        var first = tokens[0];
        var isClause = Clauses.Any(first.Is);
        // A brace or a second line could end the block, and begin another statement.
        if (
            line.Any(char.IsControl)
            || tokens.Exists(token =>
                token.Is("{") || token.Is("}") || token.Kind is TokenKind.Comment or TokenKind.OpenString
            )
            || !(isClause || BlockParser.Settings.Any(first.Is))
        )
            throw item.Wrong(
                "x-crux",
                "a list with one khan setting or clause in each item, such as 'apart node' or 'disk 10GiB'"
            );
        if (isClause)
        {
            (first.Is("after") ? statement : statement.Main ?? statement).Clauses.Add(line);
            return;
        }
        if (!Repeatable.Any(first.Is) && !tokens[1].Is("unhealthy"))
            statement.Lines.RemoveAll(other =>
                first.Is(other.Code.Split(' ')[0]) && !other.Code.Contains(" unhealthy ", StringComparison.Ordinal)
            );
        statement.Add(item, line);
    }
}
