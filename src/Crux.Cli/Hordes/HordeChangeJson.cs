namespace Crux.Cli.Hordes;

/// <summary>The answer of the commands that change a horde.</summary>
internal sealed record HordeChangeJson(string Horde, string? File);
