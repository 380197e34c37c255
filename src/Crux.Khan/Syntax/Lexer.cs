namespace Crux.Khan.Syntax;

/// <summary>Splits text into tokens. It never fails: the parser reports what it can't use.</summary>
public static class Lexer
{
    public static List<Token> Split(string text)
    {
        var tokens = new List<Token>();
        var (line, lineStart, at) = (1, 0, 0);
        while (at < text.Length)
        {
            if (text[at] != '\n' && (char.IsWhiteSpace(text[at]) || text[at] is '\uFEFF' or '\u200B'))
            {
                at++;
                continue;
            }
            var (kind, end) = Scan(text, at);
            tokens.Add(new Token(kind, text[at..end], line, at - lineStart + 1));
            if (kind == TokenKind.LineEnd)
                (line, lineStart) = (line + 1, end);
            at = end;
        }
        tokens.Add(new Token(TokenKind.End, "", line, at - lineStart + 1));
        return tokens;
    }

    private static (TokenKind Kind, int End) Scan(string text, int at) =>
        text[at] switch
        {
            '\n' => (TokenKind.LineEnd, at + 1),
            '#' => (TokenKind.Comment, Skip(text, at, c => c != '\n')),
            '"' => ScanString(text, at),
            // No '-' in a number, so that "3-1" is a subtraction.
            >= '0' and <= '9' => (
                TokenKind.Number,
                Skip(text, at, c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or ':')
            ),
            var first when char.IsAsciiLetter(first) || first == '_' => (
                TokenKind.Word,
                Skip(text, at, c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-')
            ),
            _ => (TokenKind.Symbol, at + (StartsWithPair(text.AsSpan(at)) ? 2 : 1)),
        };

    private static bool StartsWithPair(ReadOnlySpan<char> text) =>
        text.Length > 1 && text[..2] is "==" or "!=" or "<=" or ">=" or "!~" or "&&" or "||" or "//";

    private static (TokenKind Kind, int End) ScanString(string text, int at)
    {
        for (at++; at < text.Length && text[at] != '\n'; at++)
        {
            if (text[at] == '"')
                return (TokenKind.String, at + 1);
            if (text[at] == '\\' && at + 1 < text.Length && text[at + 1] != '\n')
                at++;
        }
        return (TokenKind.OpenString, at);
    }

    private static int Skip(string text, int at, Func<char, bool> belongs)
    {
        while (at < text.Length && belongs(text[at]))
            at++;
        return at;
    }
}
