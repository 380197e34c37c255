namespace Crux.Cli.Hordes;

/// <summary>The answer of <c>crux horde list</c>.</summary>
[AnswerOf("horde list")]
internal sealed record HordeListJson(IReadOnlyList<HordeJson> Hordes);
