namespace Crux.Operations.Info;

/// <summary>The answer of <c>crux info check</c>.</summary>
[AnswerOf("info check")]
public sealed record InfoCheckJson(IReadOnlyList<InfoCheckJson.LogCheck> Keepers)
{
    public sealed record LogCheck(string Name, string State, string? Damage);
}
