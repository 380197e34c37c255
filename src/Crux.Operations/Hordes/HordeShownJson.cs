namespace Crux.Cli.Hordes;

/// <summary>The answer of <c>crux horde show</c>.</summary>
[AnswerOf("horde show")]
internal sealed record HordeShownJson(HordeJson Horde, IReadOnlyList<string> Nodes, VerdictJson? Admission);
