namespace Crux.Khan.Syntax;

/// <summary>The parsers' position in the tokens, and the errors found so far.</summary>
public sealed class TokenReader(List<Token> all)
{
    private readonly List<Token> _tokens = all.Exists(token => token.Kind == TokenKind.Comment)
        ? all.FindAll(token => token.Kind != TokenKind.Comment)
        : all;
    private readonly List<KhanError> _errors = [];

    public IReadOnlyList<KhanError> Errors => _errors;

    /// <summary>The horde of the list; empty for the flock's own group.</summary>
    public string Horde { get; init; } = "";

    public int Position { get; private set; }

    public Token Next => _tokens[Position];

    public Token AfterNext => _tokens[Math.Min(Position + 1, _tokens.Count - 1)];

    public bool AtLineEnd => Next.Kind is TokenKind.LineEnd or TokenKind.End;

    public bool IsDone => Next.Kind == TokenKind.End || _errors.Count >= KhanList.MaxErrors;

    public Token Take() => Next.Kind == TokenKind.End ? Next : _tokens[Position++];

    public bool TryTake(string text)
    {
        var found = Next.Is(text);
        if (found)
            Position++;
        return found;
    }

    /// <summary>Takes a <c>{</c> on this line or a later one. Null if something else comes first.</summary>
    public Token? TryTakeBlockStart()
    {
        var start = Position;
        SkipLineEnds();
        if (Next.Is("{"))
            return Take();
        Position = start;
        return null;
    }

    public void Expect(string text, string example)
    {
        if (!TryTake(text))
            throw Unexpected($"'{text}'", example);
    }

    public Token Expect(TokenKind kind, string what, string example) =>
        Next.Kind == kind ? Take() : throw Unexpected(what, example);

    public void SkipLineEnds()
    {
        while (Next.Kind == TokenKind.LineEnd)
            Position++;
    }

    /// <summary>The tokens from <paramref name="start"/> up to here, with standard spacing, one entry for each line.</summary>
    public List<string> LinesSince(int start) =>
        [
            .. _tokens
                .GetRange(start, Position - start)
                .Where(token => token.Kind != TokenKind.LineEnd)
                .GroupBy(token => token.Line)
                .Select(line => KhanFormatter.Join([.. line])),
        ];

    /// <summary>Runs <paramref name="read"/>. After an error it skips to the end of the line or to a brace, and returns false.</summary>
    public bool ReadLine(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (SyntaxException error)
        {
            Report(error.At, error.Message, error.Suggestion);
            while (!AtLineEnd && !Next.Is("{") && !Next.Is("}"))
                Position++;
            return false;
        }
    }

    public void Report(Token at, string message, string suggestion)
    {
        if (_errors.Count < KhanList.MaxErrors)
            _errors.Add(new KhanError(at.Line, at.Column, Math.Max(1, at.Text.Length), message, suggestion));
    }

    /// <summary>The error for a next token that is not <paramref name="what"/>.</summary>
    /// <param name="example">A correct line.</param>
    /// <param name="choices">The keywords that could stand here.</param>
    public SyntaxException Unexpected(string what, string example, params IEnumerable<string> choices)
    {
        if (Next.Kind == TokenKind.OpenString)
            return new(
                Next,
                "This string has no closing quote.",
                "End it with \" on the same line. Inside a string, write \\\" for a quote and \\n for a new line."
            );
        var suggestion = Next.Text switch
        {
            "'" or "‘" or "’" or "“" or "”" or "„" or "`" => "Put strings in straight double quotes: \"like this\".",
            "&&" or "&" => "Write 'and'.",
            "||" or "|" => "Write 'or'.",
            "!" => "Write 'not'.",
            "//" => "Start a comment with #.",
            ";" => "Put each statement or setting on its own line, with no semicolon.",
            _ when Next.Kind == TokenKind.Word && Spelling.Closest(Next.Text, choices) is { } meant =>
                $"Did you mean '{meant}'?",
            _ => $"For example: {example}",
        };
        return new(Next, $"Expected {what}, found {Next.Quoted}.", suggestion);
    }
}
