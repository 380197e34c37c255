namespace Crux.Cli.Hordes;

/// <summary>A change in a horde, in the answer of <c>crux audit</c>.</summary>
internal sealed record HordeActionJson(string TakenAt, string Horde, string Node, string Operator, string What);
