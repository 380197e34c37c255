namespace Crux.Cli.Info;

/// <summary>The answer of <c>crux info check</c>.</summary>
[AnswerOf("info check")]
internal sealed record InfoCheckJson(IReadOnlyList<InfoCheckJson.LogCheck> Keepers)
{
    internal sealed record LogCheck(string Name, string State, string? Damage);
}
