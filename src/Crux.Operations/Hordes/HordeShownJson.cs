using Crux.Operations.Lists;

namespace Crux.Operations.Hordes;

/// <summary>The answer of <c>crux horde show</c>.</summary>
[AnswerOf("horde show")]
public sealed record HordeShownJson(HordeJson Horde, IReadOnlyList<string> Nodes, VerdictJson? Admission);
