namespace Crux.Cli.Hordes;

/// <summary>The answer of <c>crux horde list</c>.</summary>
internal sealed record HordeListJson(IReadOnlyList<HordeJson> Hordes);
