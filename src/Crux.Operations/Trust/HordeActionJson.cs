namespace Crux.Operations.Trust;

/// <summary>A change in a horde, in the answer of <c>crux audit</c>.</summary>
public sealed record HordeActionJson(string TakenAt, string Horde, string Node, string Operator, string What);
