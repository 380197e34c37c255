namespace Crux.Operations.Hordes;

/// <summary>The answer of the commands that change a horde.</summary>
[AnswerOf(
    "horde create",
    "horde set",
    "horde delete",
    "horde operator add",
    "horde operator remove",
    "horde peer invite",
    "horde peer accept",
    "horde peer set",
    "horde peer remove"
)]
public sealed record HordeChangeJson(string Horde, string? File);
