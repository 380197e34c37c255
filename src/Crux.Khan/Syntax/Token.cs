namespace Crux.Khan.Syntax;

/// <summary>A piece of the source, exactly as written. Line and column count from 1.</summary>
public sealed record Token(TokenKind Kind, string Text, int Line, int Column)
{
    private const int MaxQuoted = 40;

    /// <summary>The token as an error message names it.</summary>
    public string Quoted =>
        Kind switch
        {
            TokenKind.LineEnd or TokenKind.End => "the end of the line",
            TokenKind.Symbol when char.IsControl(Text[0]) || char.IsSurrogate(Text[0]) =>
                $"the character U+{(int)Text[0]:X4}",
            _ => Text.Length > MaxQuoted ? $"'{Text[..MaxQuoted]}…'" : $"'{Text}'",
        };

    /// <summary>Whether it is this symbol, or this keyword in any case.</summary>
    public bool Is(string text) =>
        Kind is TokenKind.Word or TokenKind.Symbol && Text.Equals(text, StringComparison.OrdinalIgnoreCase);
}
