namespace Crux.Operations.Hordes;

/// <summary>The answer of <c>crux horde operator list</c>.</summary>
[AnswerOf("horde operator list")]
public sealed record GrantsJson(IReadOnlyList<GrantsJson.Grant> Operators)
{
    public sealed record Grant(string Horde, string Name, string Role, string Key);
}
