namespace Crux.Khan.Syntax;

public enum TokenKind
{
    Word,

    /// <summary>Starts with a digit, and includes its unit: <c>3</c>, <c>0.5</c>, <c>128MiB</c>.</summary>
    Number,
    String,

    /// <summary>A string that the line ends in.</summary>
    OpenString,

    /// <summary>An operator, a bracket, or any other character.</summary>
    Symbol,
    Comment,
    LineEnd,
    End,
}
