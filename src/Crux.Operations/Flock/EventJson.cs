using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>One line of <c>crux watch --json</c>.</summary>
[AnswerOf("watch")]
public sealed record EventJson(string At, string Kind, string Text)
{
    public static EventJson Of(Event happened) => new(Words.At(happened.UnixMs), happened.Kind, happened.Text);
}
