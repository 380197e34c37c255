namespace Crux.Operations.Services;

/// <summary>One line of an instance's output.</summary>
/// <param name="Base64">The bytes of a line that is not UTF-8; otherwise null.</param>
[AnswerOf("logs")]
public sealed record LogLineJson(
    string Name,
    int Index,
    string Id,
    string Node,
    string Text,
    string? At,
    string? Base64
)
{
    public static LogLineJson Of(ServiceLine it) =>
        new(
            it.Name,
            it.Line.Index,
            it.Line.Id,
            it.Line.Node,
            it.Line.Text,
            it.At,
            it.Line.Bytes is { } bytes ? Convert.ToBase64String(bytes) : null
        );
}
