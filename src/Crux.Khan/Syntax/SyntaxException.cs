namespace Crux.Khan.Syntax;

/// <summary>Abandons the line that is being read. <see cref="TokenReader.ReadLine"/> records the error and goes on.</summary>
public sealed class SyntaxException(Token at, string message, string suggestion) : Exception(message)
{
    public Token At => at;

    public string Suggestion => suggestion;
}
