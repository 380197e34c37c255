namespace Crux.Operations.Hordes;

/// <summary>The answer of <c>crux horde list</c>.</summary>
[AnswerOf("horde list")]
public sealed record HordeListJson(IReadOnlyList<HordeJson> Hordes);
