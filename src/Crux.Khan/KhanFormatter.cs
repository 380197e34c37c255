using System.Text;
using Crux.Khan.Syntax;

namespace Crux.Khan;

/// <summary>Lays a list out in the standard way. It changes only white space, and keeps comments.</summary>
public static class KhanFormatter
{
    private const string Indent = "  ";

    /// <summary>A route's block is inside a service's.</summary>
    private const int MaxLevel = 2;

    /// <summary>Formats a list that has no errors.</summary>
    public static string Format(string text)
    {
        var lines = ReadLines(Lexer.Split(KhanText.Normalize(text)));
        var output = new StringBuilder();
        var commentColumn = 0;
        foreach (var (index, (code, comment)) in lines.Index())
        {
            var isTrailing = code.Trim().Length > 0 && comment.Length > 0;
            // The comments of neighbouring lines start in one column.
            if (!isTrailing)
                commentColumn = 0;
            else if (commentColumn == 0)
                commentColumn =
                    lines
                        .Skip(index)
                        .TakeWhile(line => line.Code.Trim().Length > 0 && line.Comment.Length > 0)
                        .Max(line => line.Code.Length) + 1;
            output.Append((code.PadRight(commentColumn) + comment).TrimEnd()).Append('\n');
        }
        return output.ToString();
    }

    /// <summary>The tokens of one line, with standard spacing.</summary>
    internal static string Join(IReadOnlyList<Token> tokens)
    {
        var line = new StringBuilder();
        for (var i = 0; i < tokens.Count; i++)
        {
            var isSign =
                i >= 2 && tokens[i - 1].Is("-") && tokens[i - 2].Kind == TokenKind.Symbol && !tokens[i - 2].Is(")");
            if (i > 0 && !isSign && NeedsSpace(tokens[i - 1], tokens[i]))
                line.Append(' ');
            line.Append(tokens[i].Text);
        }
        return line.ToString();
    }

    private static bool NeedsSpace(Token left, Token right) =>
        !left.Is("(")
        && !left.Is("[")
        && !right.Is(")")
        && !right.Is("]")
        && !right.Is(",")
        && !right.Is("%")
        && !(right.Is("(") && (left.Is("x") || left.Is("label") || left.Is("nodes") || left.Is("size")));

    private static List<(string Code, string Comment)> ReadLines(List<Token> tokens)
    {
        var lines = new List<(string Code, string Comment)>();
        var (depth, lastLine) = (0, 0);
        foreach (
            var line in tokens
                .Where(token => token.Kind is not (TokenKind.LineEnd or TokenKind.End))
                .GroupBy(token => token.Line)
        )
        {
            if (lines.Count > 0 && line.Key > lastLine + 1)
                lines.Add(("", ""));
            lastLine = line.Key;
            var code = line.Where(token => token.Kind != TokenKind.Comment).ToList();
            var level = code.Count > 0 && code[0].Is("}") ? depth - 1 : depth;
            lines.Add(
                (
                    string.Concat(Enumerable.Repeat(Indent, Math.Clamp(level, 0, MaxLevel))) + Join(code),
                    line.Last() is { Kind: TokenKind.Comment } comment ? comment.Text : ""
                )
            );
            depth += code.Count(token => token.Is("{")) - code.Count(token => token.Is("}"));
        }
        return lines;
    }
}
