namespace Crux.Operations.Hordes;

/// <summary>An operator of the session's horde, or of every present and future one.</summary>
public sealed record GrantHolder(string Name, bool IsOfAllHordes);
