using Crux.Khan;

namespace Crux.Operations.Lists;

/// <summary>One mistake in a list.</summary>
public sealed record KhanErrorJson(string File, int Line, int Column, string Message, string Suggestion)
{
    public static KhanErrorJson Of(string file, KhanError error) =>
        new(error.Template?.Path ?? file, error.Line, error.Column, error.Message, error.Suggestion);
}
